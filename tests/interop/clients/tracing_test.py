#!/usr/bin/env python3
"""OpenTelemetry's own gRPC service and decoder receive the spans of a kube-apiserver and of the
node that it calls. Exit 77: the packages or the API server are missing."""
import concurrent.futures
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "operator", "crd"))
import search_path  # noqa: E402, F401
import api_server  # noqa: E402
from clients_test import python_packages, work_folder  # noqa: E402
from cluster import Cluster, free_ports, wait_until  # noqa: E402
from gateway_client import coded, post  # noqa: E402
from verdict import run_main, run_steps, skip_without  # noqa: E402

TRACE, PARENT = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"


def attributes(of):
    return {each.key: getattr(each.value, each.value.WhichOneof("value")) for each in of.attributes}


class Collector:
    def __init__(self):
        work = work_folder("otlp")
        python_packages(work, "otlp")
        sys.path.insert(0, work)
        os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"  # its threads can crash a child before exec
        import grpc
        from opentelemetry.proto.collector.trace.v1 import trace_service_pb2, trace_service_pb2_grpc
        self.response = trace_service_pb2.ExportTraceServiceResponse()
        self.spans = []  # with the name of their service
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
        trace_service_pb2_grpc.add_TraceServiceServicer_to_server(self, self.server)
        self.server.add_insecure_port(self.address)
        self.server.start()

    def Export(self, request, _):
        self.spans += [(attributes(each.resource)["service.name"], span)
                       for each in request.resource_spans for scope in each.scope_spans
                       for span in scope.spans]
        return self.response

    def of_key(self, key):
        return [span for _, span in self.spans if attributes(span).get("aspen.key") == key]


def put(cluster, key, flags):
    post(f"http://{cluster.client[0]}", "kv/put", {"key": coded(key), "value": coded("the-value")},
         10, traceparent=f"00-{TRACE}-{PARENT}-{flags}")


def a_callers_trace_is_continued(cluster, collector):
    put(cluster, "unsampled", "00")
    cluster.put(0, "untraced", 10)
    put(cluster, "sampled", "01")
    span, = wait_until(lambda: collector.of_key("sampled"), "the span arrives")
    assert not collector.of_key("unsampled") and not collector.of_key("untraced")
    assert (span.trace_id.hex(), span.parent_span_id.hex()) == (TRACE, PARENT), span
    assert (span.name, span.kind) == ("etcdserverpb.KV/Put", span.SPAN_KIND_SERVER), span
    assert attributes(span)["rpc.grpc.status_code"] == 0 and "the-value" not in str(span)
    stages = [each for _, each in collector.spans if each.parent_span_id == span.span_id]
    assert [each.name for each in stages] == ["queue", "disk", "consensus", "apply", "send"], stages
    assert stages[0].start_time_unix_nano == span.start_time_unix_nano
    assert stages[-1].end_time_unix_nano == span.end_time_unix_nano


def a_trace_begins_in_the_api_server(cluster, collector):
    config = os.path.join(cluster.dir, "tracing.yaml")
    with open(config, "w") as file:
        file.write("apiVersion: apiserver.config.k8s.io/v1\nkind: TracingConfiguration\n"
                   f"endpoint: {collector.address}\nsamplingRatePerMillion: 1000000\n")
    flags = [f"--tracing-config-file={config}"]
    with api_server.ApiServer(f"http://{cluster.client[0]}", flags) as server:
        status, _ = server.call("POST", "/api/v1/namespaces/kube-system/configmaps",
                                {"metadata": {"name": "traced"}})
        assert status == 201
        span = wait_until(lambda: collector.of_key("/registry/configmaps/kube-system/traced"),
                          "the node's span arrives")[0]
        parent, = wait_until(lambda: [service for service, each in collector.spans
                                      if each.span_id == span.parent_span_id
                                      and each.trace_id == span.trace_id], "its parent arrives")
        assert parent == "apiserver", parent


def requests_go_on_without_the_collector(cluster, collector):
    assert cluster.metric(0, "aspen_traces_exported_total") > 0
    collector.server.stop(0).wait()
    put(cluster, "lost", "01")
    wait_until(lambda: "cannot export spans" in cluster.log(0), "the node warns")
    assert cluster.metric(0, "aspen_traces_dropped_total") > 0
    assert cluster.terminate(0) == 0


def main():
    skip_without(api_server.missing())
    collector = Collector()
    with Cluster.formed(1, flags=["--tracing-endpoint", collector.address]) as cluster:
        run_steps((a_callers_trace_is_continued, a_trace_begins_in_the_api_server,
                   requests_go_on_without_the_collector), cluster, collector)


if __name__ == "__main__":
    run_main(main)
