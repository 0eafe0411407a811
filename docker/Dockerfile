# The images from source: docker build -f docker/Dockerfile --target node (or etcd, operator) .
# docker/build does that, tags the results and writes them to archives.
ARG BASE=debian:bookworm-slim

# Leaves the programs and the package list of each image in /out. docker/build --binaries provides
# the same files itself and keeps only the image's stage, which ends at the next empty line.
FROM ${BASE} AS build
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY docker/install-packages docker/install-toolchain docker/packages-build.txt /aspen-build/
RUN /aspen-build/install-packages build && /aspen-build/install-toolchain
COPY CMakeLists.txt CMakePresets.json LICENSE NOTICE /src/
COPY cmake /src/cmake
COPY proto /src/proto
COPY node /src/node
COPY operator /src/operator
COPY examples /src/examples
ARG PROGRAMS="aspen-node aspen-etcd aspenctl aspen-operator"
RUN cmake --preset release -S /src -B /build -DASPEN_TESTS=OFF -DASPEN_WERROR=OFF >/dev/null && \
    cmake --build /build --target $PROGRAMS && \
    mkdir /out && for program in $PROGRAMS; do strip -o /out/$program /build/bin/$program; done
COPY docker/image-packages docker/packages-run*.txt /aspen-build/
RUN cd /out && \
    { [ ! -e aspen-node ] || \
      /aspen-build/image-packages run aspen-node aspenctl >packages-node.txt; } && \
    { [ ! -e aspen-etcd ] || \
      /aspen-build/image-packages run-etcd aspen-etcd aspenctl >packages-etcd.txt; } && \
    { [ ! -e aspen-operator ] || \
      /aspen-build/image-packages run-operator aspen-operator >packages-operator.txt; }

FROM ${BASE} AS node
COPY docker/prepare-root docker/install-packages /aspen-build/
COPY --from=build /out/packages-node.txt /aspen-build/
RUN ASPEN_IMAGE_ROOT=1 /aspen-build/prepare-root node && rm -rf /aspen-build
COPY LICENSE NOTICE /usr/share/doc/aspen/
COPY --from=build /build/lib/aspen /usr/local/lib/aspen
COPY --from=build /out/aspen-node /out/aspenctl /usr/local/bin/
LABEL org.opencontainers.image.title="Aspen node"
USER 65532:65532
# Not ASPEN_LISTEN_CLIENT and its like, which would override the addresses of a --config file.
ENV ASPEN_LISTEN_HOST=*
EXPOSE 2379 2380 2381
ENTRYPOINT ["/usr/local/bin/aspen-node"]

# Like etcd's image, this one has no entrypoint, because compose files start their command with
# `etcd`. It also runs as root by default, because only root can read kubeadm's keys.
FROM ${BASE} AS etcd
COPY docker/prepare-root docker/install-packages docker/install-etcdutl /aspen-build/
COPY --from=build /out/packages-etcd.txt /aspen-build/
RUN /aspen-build/install-etcdutl / && \
    ASPEN_IMAGE_ROOT=1 /aspen-build/prepare-root etcd && rm -rf /aspen-build && \
    ln -s aspen-etcd /usr/local/bin/etcd && ln -s /usr/bin/etcdctl /usr/local/bin/etcdctl
COPY LICENSE NOTICE /usr/share/doc/aspen/
COPY --from=build /build/lib/aspen /usr/local/lib/aspen
COPY --from=build /out/aspen-etcd /out/aspenctl /usr/local/bin/
LABEL org.opencontainers.image.title="Aspen etcd"
USER 0:0
WORKDIR /var/lib/etcd
EXPOSE 2379 2380 2381
CMD ["/usr/local/bin/etcd"]

FROM ${BASE} AS operator
COPY docker/prepare-root docker/install-packages /aspen-build/
COPY --from=build /out/packages-operator.txt /aspen-build/
RUN ASPEN_IMAGE_ROOT=1 /aspen-build/prepare-root operator && rm -rf /aspen-build
COPY LICENSE NOTICE /usr/share/doc/aspen/
COPY --from=build /build/lib/aspen /usr/local/lib/aspen
COPY --from=build /out/aspen-operator /usr/local/bin/
LABEL org.opencontainers.image.title="Aspen operator"
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/usr/local/bin/aspen-operator"]
