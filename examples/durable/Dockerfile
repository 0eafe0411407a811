# The image of booking.yaml. From the root of the repository:
#   docker build -f examples/durable/Dockerfile -t booking:1 .
FROM debian:12-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates binutils libc6-dev \
    ninja-build pkgconf libexpected-dev libxxhash-dev libssl-dev libnghttp2-dev libprotozero-dev
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /aspen
RUN /aspen/docker/install-toolchain
RUN cmake -S /aspen/examples -B /build -G Ninja -DCMAKE_BUILD_TYPE=Release -DASPEN_GIT=unused \
      -DFETCHCONTENT_SOURCE_DIR_ASPEN=/aspen -DCMAKE_EXE_LINKER_FLAGS="-static-libstdc++ -static-libgcc" \
    && cmake --build /build --target booking

FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends libssl3 libnghttp2-14 \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /build/durable/booking /usr/bin/booking
USER 65532
ENTRYPOINT ["booking"]
