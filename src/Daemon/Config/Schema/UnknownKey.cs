using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Hints for an unknown key: its replacement, or the key that was probably meant.</summary>
internal static class UnknownKey
{
    private const string Nomad = "this looks like a configuration of Nomad";
    private const string OnlyGrpc = "use_auto_cert is only valid in the tls.grpc stanza";
    private const string OnlyServers = "verify_server_hostname is only valid in the tls.defaults and tls.internal_rpc stanzas";

    /// <summary>Hints for keys from older and newer versions that occur in existing configuration files.</summary>
    private static readonly Dictionary<string, string> s_removedKeys = new(StringComparer.OrdinalIgnoreCase)
    {
        ["check.script"] = "\"script\" is gone, use \"args\": args = [\"/bin/sh\", \"-c\", \"...\"]",
        ["check.checkid"] = "use \"id\"",
        ["addresses.rpc"] = "commands use the HTTP port",
        ["ports.rpc"] = "commands use the HTTP port",
        ["advertise_addrs"] = "use \"advertise_addr\", \"advertise_addr_wan\" and \"ports\"",
        ["dogstatsd_addr"] = "use \"telemetry.dogstatsd_addr\"",
        ["dogstatsd_tags"] = "use \"telemetry.dogstatsd_tags\"",
        ["http_api_response_headers"] = "use \"http_config.response_headers\"",
        ["recursor"] = "use \"recursors\", a list",
        ["retry_join_azure"] = "use \"retry_join\" with \"provider=azure ...\"",
        ["retry_join_ec2"] = "use \"retry_join\" with \"provider=aws ...\"",
        ["retry_join_gce"] = "use \"retry_join\" with \"provider=gce ...\"",
        ["statsd_addr"] = "use \"telemetry.statsd_address\"",
        ["statsite_addr"] = "use \"telemetry.statsite_address\"",
        ["statsite_prefix"] = "use \"telemetry.metrics_prefix\"",
        ["telemetry.statsite_prefix"] = "use \"telemetry.metrics_prefix\"",
        ["defaults.use_auto_cert"] = OnlyGrpc,
        ["https.use_auto_cert"] = OnlyGrpc,
        ["internal_rpc.use_auto_cert"] = OnlyGrpc,
        ["grpc.verify_outgoing"] = "verify_outgoing is not valid in the tls.grpc stanza",
        ["grpc.verify_server_hostname"] = OnlyServers,
        ["https.verify_server_hostname"] = OnlyServers,
        ["check.os_service"] = Unsupported.OsService,
        ["connect.virtual_ip_cidr_v6"] = Unsupported.OtherVirtualIps,
        ["service.ai"] = Unsupported.Enterprise,
        ["proxy.local_service_ports"] = Unsupported.Enterprise,
        ["upstreams.destination_port"] = Unsupported.Enterprise,
        ["tls.http"] = Nomad,
        ["tls.rpc"] = Nomad,
        ["tls.verify_https_client"] = Nomad,
    };

    /// <summary>Returns the hint to append to the error, in parentheses with a leading space.</summary>
    /// <param name="block">The block that contains the key.</param>
    public static string Hint(SchemaNode block, string name, object? value) => $" ({Find(block, name, value)})";

    private static string Find(SchemaNode block, string name, object? value)
    {
        // Recognize check and service definitions by their keys, because they occur at several paths.
        bool isCheck = block.Find("docker_container_id") is not null;
        string owner = isCheck ? "check" : block.Find("enable_tag_override") is not null ? "service" : block.Name;
        string path = owner.Length == 0 ? name : $"{owner}.{name}";
        if (s_removedKeys.TryGetValue(path, out string? replacement)) return replacement;
        if (name == "tls_ecdh_curves") return "not supported; without it, the TLS library selects the key exchange groups";
        if (value is ConfigObject && block.Name is "service" or "check") return $"write name = \"{name}\" inside the block instead";
        if (SpellingSuggestion.To(name, block.Children.Select(static child => child.Name)) is { } near) return $"did you mean {near}?";
        string[] elsewhere = [.. KeyTable.All().Where(key => key.Name == name && !key.Path.Contains('[', StringComparison.Ordinal))
            .Select(static key => key.Path)];
        return elsewhere.Length == 1 ? $"did you mean {elsewhere[0]}?" : "not known here; it may belong to a newer Consul";
    }
}
