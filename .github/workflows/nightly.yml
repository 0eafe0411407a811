name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        job: [clients, images, mutations, sim, lifecycle, robustness, tsan, clang, kube-long,
              regression, bookworm, trixie]
    uses: ./.github/workflows/job.yml
    with:
      script: .ci/nightly
      job: ${{ matrix.job }}
