"""How a test script runs and ends. It goes on after a failed check, and its exit status says so."""
import concurrent.futures
import contextlib
import multiprocessing
import shutil
import sys
import time
import traceback

EXIT_SKIPPED = 77
failures = []
_begun = time.monotonic()


def check(condition, what):
    if not condition:
        failures.append(what)
        print(f"FAILED: {what}", flush=True)


def told(done, code, *texts):
    """Checks the exit status of a finished process, and that it printed each text. Returns it."""
    shown = f"{done.args[1:]}: {done.returncode}\n{done.stdout}{done.stderr}"
    check(done.returncode == code, f"status {code} from {shown}")
    for text in texts:
        check(text in done.stdout + done.stderr, f"'{text}' from {shown}")
    return done


def must(done):
    """The output of a finished process. AssertionError unless it succeeded."""
    assert done.returncode == 0, f"{done.args}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def say(text):
    print(f"[{time.monotonic() - _begun:6.1f} s] {text}", flush=True)


def run_steps(steps, *arguments):
    """Each step builds on the one before, so an exception ends the test."""
    for step in steps:
        step(*arguments)
        say(f"{step.__name__}: done")


@contextlib.contextmanager
def case(name):
    """An exception in the block is a failure, and the test goes on after the block."""
    try:
        yield
        say(f"{name}: done")
    except Exception as error:
        traceback.print_exc()
        check(False, f"{name}: {error}")


def run_cases(cases, *arguments):
    """Runs every case, also after one has raised an exception."""
    for each in cases:
        with case(each.__name__):
            each(*arguments)


def _failures_of(call):
    failures.clear()
    run_cases(call[:1], *call[1:])
    return failures


def run_cases_together(calls, at_once):
    """For cases that mostly wait, and share nothing. Each call is (case, argument...)."""
    with concurrent.futures.ProcessPoolExecutor(
            at_once, multiprocessing.get_context("fork")) as pool:
        for found in list(pool.map(_failures_of, calls)):
            failures.extend(found)


def status():
    """The exit status, after the failures once more, below all else that was printed."""
    for failure in failures:
        print(f"FAILED: {failure}")
    return 1 if failures else 0


def skip_without(missing):
    """Unless `missing` is empty, exits as skipped, or as failed after a failed check."""
    if missing:
        print(f"skipped: this test needs {missing}")
        sys.exit(status() or EXIT_SKIPPED)


def need_programs(*names):
    skip_without(", ".join(name for name in names if shutil.which(name) is None))


def run_main(main, *arguments):
    """Exits with the status that main() returns. If that is 0 or None, the checks decide."""
    sys.exit(main(*arguments) or status())
