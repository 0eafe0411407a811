name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        job: [test, lint, clang-tidy, released, asan, kube, extended, asan-unit, kube-extended]
    uses: ./.github/workflows/job.yml
    with:
      script: .ci/run
      job: ${{ matrix.job }}
