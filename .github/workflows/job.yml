# Runs one job of .ci/jobs.
name: Job
on:
  workflow_call:
    inputs:
      script: {type: string, required: true}
      job: {type: string, required: true}
env:
  SCRIPT: ${{ inputs.script }}
  JOB: ${{ inputs.job }}
jobs:
  debian:
    if: ${{ !startsWith(inputs.job, 'kube') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: golang:1.27-bookworm
      options: --privileged --init  # tests create namespaces and mount small disks
    env:
      XDG_CACHE_HOME: /cache
      ASPEN_RELEASED: /cache/released
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/cache@v4
        with:
          path: /cache
          key: ${{ inputs.job }}-${{ github.sha }}
          restore-keys: ${{ inputs.job }}-
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$PWD"
          docker/install-packages build kube
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - run: docker/install-toolchain
      - name: Install etcd and Helm
        shell: bash
        working-directory: /usr/local/bin
        run: |
          etcd='etcd-v3.7.3-linux-amd64'
          curl -fsSL "https://github.com/etcd-io/etcd/releases/download/v3.7.3/$etcd.tar.gz" |
            tar -xz --strip-components=1 "$etcd"/{etcd,etcdctl,etcdutl}
          for version in 3.21.0 4.2.4; do
            curl -fsSL "https://get.helm.sh/helm-v$version-linux-amd64.tar.gz" |
              tar -xz --strip-components=1 linux-amd64/helm
            cp helm "helm${version%%.*}"
          done
      - name: Install the clients' runtimes
        if: inputs.job == 'clients'
        run: |
          micromamba create -qy -p /opt/clients -c conda-forge openjdk=25 maven nodejs=26
          ln -s /opt/clients/bin/{java,javac,mvn,node,npm} /usr/local/bin/
        shell: bash
      - uses: sigstore/cosign-installer@v3
        if: inputs.job == 'images'
      - name: Build release 0.5.0
        if: contains(fromJSON('["test", "released", "extended", "lifecycle", "regression"]'), inputs.job)
        run: tests/released/build "$ASPEN_RELEASED"
      - run: '"$SCRIPT" "$JOB"'
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: results-${{ inputs.job }}
          path: |
            build/*/test-results.xml
            build/robustness-results
            /tmp/aspen-lifecycle-*/**/*.log
  # These jobs need a self-hosted runner with root, which must not run pull requests.
  kubernetes:
    if: startsWith(inputs.job, 'kube') && vars.KUBE_RUNNER && github.event_name != 'pull_request'
    runs-on: ${{ vars.KUBE_RUNNER }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - run: '"$SCRIPT" "$JOB"'
