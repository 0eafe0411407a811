aspen_test(history_test LABEL unit DEPS aspen_history)
