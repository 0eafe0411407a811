aspen_test(diagnosis_test LABEL unit DEPS aspen_diagnosis)
