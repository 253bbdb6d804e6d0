using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds the access loggers of listeners and of Envoy's admin API.</summary>
internal static class AccessLogs
{
    private const string FilterLog = "Consul Listener Filter Log";
    private const string ListenerLog = "Consul Listener Log";
    private const string TcpProxy = "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy";

    /// <summary>The fields of Consul's default format.</summary>
    private const string DefaultFormat = """
        {
          "authority": "%REQ(:AUTHORITY)%",
          "bytes_received": "%BYTES_RECEIVED%",
          "bytes_sent": "%BYTES_SENT%",
          "connection_termination_details": "%CONNECTION_TERMINATION_DETAILS%",
          "downstream_local_address": "%DOWNSTREAM_LOCAL_ADDRESS%",
          "downstream_remote_address": "%DOWNSTREAM_REMOTE_ADDRESS%",
          "duration": "%DURATION%",
          "method": "%REQ(:METHOD)%",
          "path": "%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%",
          "protocol": "%PROTOCOL%",
          "request_id": "%REQ(X-REQUEST-ID)%",
          "requested_server_name": "%REQUESTED_SERVER_NAME%",
          "response_code": "%RESPONSE_CODE%",
          "response_code_details": "%RESPONSE_CODE_DETAILS%",
          "response_flags": "%RESPONSE_FLAGS%",
          "route_name": "%ROUTE_NAME%",
          "start_time": "%START_TIME%",
          "upstream_cluster": "%UPSTREAM_CLUSTER%",
          "upstream_host": "%UPSTREAM_HOST%",
          "upstream_local_address": "%UPSTREAM_LOCAL_ADDRESS%",
          "upstream_service_time": "%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%",
          "upstream_transport_failure_reason": "%UPSTREAM_TRANSPORT_FAILURE_REASON%",
          "user_agent": "%REQ(USER-AGENT)%",
          "x_forwarded_for": "%REQ(X-FORWARDED-FOR)%"
        }
        """;

    /// <summary>Adds the proxy's loggers to a finished listener, and to each of its connection managers and TCP proxies.</summary>
    public static JsonObject WithAccessLogs(this JsonObject listener, ProxyContext proxy)
    {
        if (proxy.Service.Proxy.AccessLogs is not { Enabled: true } config) return listener;
        JsonObject sink = CreateSink(config, proxy.Warn);
        foreach (JsonObject filter in ListenerJson.GetFilterChains(listener).SelectMany(chain => ListenerJson.GetItems(chain, "filters")))
        {
            if (filter["typed_config"] is { } settings && ProtoJson.GetMessageName(settings) is ListenerJson.ConnectionManager or TcpProxy)
                settings["access_log"] = new JsonArray(CreateLogger(FilterLog, sink));
        }

        if (config.DisableListenerLogs) return listener;

        // The listener logs only the connections that match no filter chain, because the filters log the others.
        JsonObject logger = CreateLogger(ListenerLog, sink);
        logger["filter"] = new JsonObject { ["response_flag_filter"] = new JsonObject { ["flags"] = new JsonArray("NR") } };
        listener["access_log"] = new JsonArray(logger);
        return listener;
    }

    /// <summary>Returns the <c>AccessLog</c> messages for the admin API, without null members. There are none unless logs are on.</summary>
    public static JsonArray CreateAdminLoggers(AccessLogsConfig? config, Action<string> warn) =>
        config is { Enabled: true } ? new(CreateLogger(FilterLog, CreateSink(config, warn))) : [];

    private static JsonObject CreateLogger(string name, JsonObject sink) => new() { ["name"] = name, ["typed_config"] = sink.DeepClone() };

    private static JsonObject CreateSink(AccessLogsConfig config, Action<string> warn)
    {
        var fields = new JsonObject { ["log_format"] = CreateFormat(config, warn) };
        bool isFile = config is { Type: "file", Path.Length: > 0 };
        if (isFile) fields["path"] = config.Path;
        string message = isFile ? "file.v3.File" : config.Type == "stderr" ? "stream.v3.Stderr" : "stream.v3.Stdout";
        return ProtoJson.Any($"envoy.extensions.access_loggers.{message}AccessLog", fields);
    }

    /// <summary>For an invalid format, Envoy would reject every listener, and so keep its previous intentions.</summary>
    private static JsonObject CreateFormat(AccessLogsConfig config, Action<string> warn)
    {
        if (AccessLogFormats.FindProblems(config).FirstOrDefault() is { } problem)
        {
            warn($"using the default access log format, because {problem}");
            config = new();
        }

        if (config.TextFormat.Length == 0)
            return new() { ["json_format"] = JsonNode.Parse(config.JsonFormat.Length > 0 ? config.JsonFormat : DefaultFormat) };
        string line = config.TextFormat.EndsWith('\n') ? config.TextFormat : config.TextFormat + "\n";
        return new() { ["text_format_source"] = new JsonObject { ["inline_string"] = line } };
    }
}
