using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Cli.Connect;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests <c>connect envoy -bootstrap</c> against a stub agent.</summary>
public sealed class ConnectEnvoyTests : IDisposable
{
    private const string Sidecar = """
        {"Kind":"connect-proxy","ID":"web1-sidecar-proxy","Service":"web-sidecar-proxy","Datacenter":"dc1",
         "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web1"}}
        """;

    private readonly StubAgent _agent = new() { Otherwise = (404, "unknown service ID: none") };
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-envoy-").FullName;

    public ConnectEnvoyTests()
    {
        string ingress = Gateway("ingress", "ing1", "ing"), mesh = Gateway("mesh", "mg1", "mesh-gateway");
        _agent.Respond("GET /v1/agent/services", $$"""{"web1-sidecar-proxy":{{Sidecar}},"ing1":{{ingress}},"mg1":{{mesh}}}""")
            .Respond("GET /v1/agent/service/web1-sidecar-proxy", Sidecar)
            .Respond("GET /v1/agent/service/ing1", ingress)
            .Respond("GET /v1/agent/service/mg1", mesh)
            .Respond("GET /v1/agent/service/ing", Gateway("ingress", "ing", "ing"))
            .Respond("GET /v1/agent/service/gw", Gateway("mesh", "gw", "gw"))
            .Respond("PUT /v1/agent/service/register", "");
    }

    [Fact]
    public async Task Output_equals_the_amended_recording_of_Consul()
    {
        string[] lines = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "Vectors", "mesh", "cli-envoy.jsonl"));
        Assert.NotEmpty(lines);
        foreach (JsonNode recording in lines.Select(static line => JsonNode.Parse(line)!))
        {
            string[] args = [.. recording["args"]!.AsArray().Skip(2).Select(static arg => (string)arg!)];
            CliRun run = await RunAsync(["-envoy-version", "1.20.2", .. args]);
            string error = ((string)recording["stderr"]!).Replace("one of: terminating", "one of: api, terminating", StringComparison.Ordinal);
            Assert.Equal(((int)recording["exit"]!, error), (run.Exit, run.Error));
            if (run.Exit != 0) continue;
            Assert.EndsWith("\n}\n\n", run.Out, StringComparison.Ordinal);
            JsonNode expected = Amend((string)recording["stdout"]!);
            Assert.True(JsonNode.DeepEquals(expected, JsonNode.Parse(run.Out)), $"{string.Join(' ', args)}\n{expected}\n{run.Out}");
        }
    }

    [Fact]
    public async Task Nomad_gets_its_relative_socket_path_and_no_ready_listener()
    {
        _agent.Respond("GET /v1/agent/self?ns=default", "Permission denied", 403)
            .Respond("GET /v1/agent/service/web1-sidecar-proxy?ns=default", Sidecar);
        CliRun run = await RunAsync(
            "-grpc-addr", "unix://alloc/tmp/consul_grpc.sock", "-http-addr", _agent.Address, "-admin-bind", "127.0.0.2:19001",
            "-address", "127.0.0.1:19101", "-proxy-id", "web1-sidecar-proxy", "-bootstrap", "-token", "secret", "-namespace", "default");
        Assert.Equal((0, ""), (run.Exit, run.Error));
        JsonNode bootstrap = JsonNode.Parse(run.Out)!;
        Assert.Equal(("alloc/tmp/consul_grpc.sock", null), ReadAgent(bootstrap));
        Assert.Null(bootstrap["static_resources"]!["listeners"]);
        Assert.Equal("secret", (string?)bootstrap["dynamic_resources"]!["ads_config"]!["grpc_services"]![0]!["initial_metadata"]![0]!["value"]);
    }

    [Theory]
    [InlineData("", 1, 2, "127.0.0.1:2", true)]
    [InlineData("", 1, -1, "127.0.0.1:1", false)]
    [InlineData("127.0.0.3:1", 1, 2, "127.0.0.3:1", false)]
    [InlineData("127.0.0.3:2", 1, 2, "127.0.0.3:2", true)]
    [InlineData("http://127.0.0.3:2", 1, 2, "127.0.0.3:2", false)]
    [InlineData("https://[::1]:1", 1, 2, "::1:1", true)]
    [InlineData("unix:///s", 1, 2, "/s", false)]
    [InlineData("unix:///s", -1, 2, "/s", true)]
    public async Task Scheme_or_the_ports_of_the_agent_select_TLS(string address, int plaintext, int tls, string target, bool usesTls)
    {
        _agent.Respond("GET /v1/agent/self", $$"""{"xDS":{"Ports":{"Plaintext":{{plaintext}},"TLS":{{tls}} } } }""");
        CliRun run = await RunAsync("-bootstrap", "-sidecar-for", "web1", "-grpc-addr", address);
        Assert.Equal((target, usesTls ? "" : null), ReadAgent(JsonNode.Parse(run.Out)!));
        Assert.Equal(usesTls, run.Error.Contains("will not verify the agent's certificate", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"DebugConfig":{"GRPCPort":7}}""", 200, 7, "")]
    [InlineData("""{"DebugConfig":{"GRPCPort":-1}}""", 200, 8502, "the agent has no gRPC port")]
    [InlineData("Permission denied", 403, 8502, "403 (Permission denied)")]
    public async Task Port_falls_back_to_the_debug_configuration_and_the_default(string self, int status, int port, string warning)
    {
        _agent.Respond("GET /v1/agent/self", self, status);
        CliRun run = await RunAsync("-bootstrap", "-sidecar-for", "web1");
        Assert.Equal(($"127.0.0.1:{port}", null), ReadAgent(JsonNode.Parse(run.Out)!));
        Assert.Contains(warning, run.Error, StringComparison.Ordinal);
        Assert.Equal(warning.Length == 0, run.Error.Length == 0);
    }

    [Fact]
    public async Task Grpc_CA_enables_TLS_on_a_socket()
    {
        const string Pem = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
        await File.WriteAllTextAsync(Path.Combine(_folder, "a.pem"), Pem);
        await File.WriteAllTextAsync(Path.Combine(_folder, "b.pem"), Pem);
        CliRun run = await RunAsync("-bootstrap", "-sidecar-for", "web1", "-grpc-addr", "unix://s", "-grpc-ca-path", _folder);
        Assert.Equal(("s", $"{Pem}\n{Pem}\n"), ReadAgent(JsonNode.Parse(run.Out)!));
    }

    [Theory]
    [InlineData("-address 127.0.0.1 -wan-address 198.51.100.9:443", 8443, null)]
    [InlineData("-address 127.0.0.1:1 -wan-address 127.0.0.1:2", 1,
        """{"envoy_gateway_bind_tagged_addresses":true,"envoy_gateway_no_default_bind":true}""")]
    [InlineData("-address {{\"127.0.0.1\"}}:3 -bind-address a=[::]:4", 3,
        """{"envoy_gateway_bind_addresses":{"a":{"Address":"::","Port":4}},"envoy_gateway_no_default_bind":true}""")]
    public async Task Registration_has_a_check_and_the_bind_addresses(string flags, int port, string? config)
    {
        CliRun run = await RunAsync(["-bootstrap", "-mesh-gateway", "-register", "-service=gw", "-expose-servers", .. flags.Split(' ')]);
        Assert.Equal(0, run.Exit);
        JsonNode service = JsonNode.Parse(_agent.Requests[0].Split(' ', 3)[2])!;
        Assert.Equal(("mesh-gateway", "gw", port), ((string?)service["Kind"], (string?)service["ID"], (int)service["Port"]!));
        Assert.Equal("1", (string?)service["Meta"]!["consul-wan-federation"]);
        Assert.Equal(port, (int)service["TaggedAddresses"]!["lan"]!["Port"]!);
        Assert.Equal($"127.0.0.1:{port}", (string?)service["Checks"]![0]!["TCP"]);
        Assert.Equal("6h0m0s", (string?)service["Checks"]![0]!["DeregisterCriticalServiceAfter"]);
        Assert.Equal(config, service["Proxy"]?["Config"]!.ToJsonString());
    }

    [Fact]
    public async Task API_gateway_has_neither_a_check_nor_a_ready_listener()
    {
        _agent.Respond("GET /v1/agent/service/api-gateway", Gateway("api", "api-gateway", "api-gateway"));
        CliRun run = await RunAsync("-bootstrap", "-gateway=api", "-register", "-grpc-addr=127.0.0.1:8502");
        Assert.Equal((0, ""), (run.Exit, run.Error));
        JsonNode service = JsonNode.Parse(_agent.Requests[0].Split(' ', 3)[2])!;
        Assert.Equal(("api-gateway", "api-gateway", 8443), ((string?)service["Kind"], (string?)service["ID"], (int)service["Port"]!));
        Assert.Empty(service["Checks"]?.AsArray() ?? []);
        Assert.Null(JsonNode.Parse(run.Out)!["static_resources"]!["listeners"]);
    }

    [Theory]
    [InlineData("-gateway terminating", "No terminating-gateway services registered with this agent")]
    [InlineData("-gateway other", "Gateway must be one of: api, terminating, mesh, or ingress")]
    [InlineData("-gateway mesh -address host", "Error parsing address \"host\": not an IP address")]
    [InlineData("-gateway mesh -address 127.0.0.1:99999", "Error parsing port \"99999\"")]
    [InlineData("-gateway mesh -bind-address 127.0.0.1:1", "Missing \"=\" in argument")]
    [InlineData("-gateway mesh -grpc-addr ftp://x:1", "Unknown protocol scheme: ftp")]
    [InlineData("-gateway mesh -grpc-addr unix://s -grpc-ca-file /none/ca.pem", "Error loading the gRPC CA: open /none/ca.pem")]
    [InlineData("-gateway mesh -grpc-addr http://127.0.0.1:1 -prometheus-cert-file c.pem", "Prometheus TLS requires")]
    [InlineData("-gateway mesh -partition other", "Partitions are a Consul Enterprise feature")]
    [InlineData("-sidecar-for web1 -node-name n1", "'-node-name' requires '-proxy-id'")]
    public async Task Invalid_flags_are_reported(string flags, string error)
    {
        CliRun run = await RunAsync(["-bootstrap", .. flags.Split(' ')]);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Proxy_configuration_applies_unless_it_is_disabled()
    {
        _agent.Respond("GET /v1/agent/service/p", """{"Kind":"connect-proxy","Proxy":{"Config":{"envoy_stats_flush_interval":"7s"}}}""");
        Assert.Contains("\"7s\"", (await RunAsync("-bootstrap", "-proxy-id=p")).Out, StringComparison.Ordinal);
        Assert.DoesNotContain("\"7s\"", (await RunAsync("-bootstrap", "-proxy-id=p", "-no-central-config")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Flags_of_newer_Consul_versions_take_effect()
    {
        _agent.Respond("GET /v1/catalog/node-services/n1?merge-central-config=", """
            {"Node":{"Datacenter":"dc7"},"Services":[{"ID":"other"},
             {"ID":"p","Kind":"connect-proxy","Proxy":{"Config":{"envoy_prometheus_bind_addr":"127.0.0.1:9102"}}}]}
            """);
        CliRun run = await RunAsync(
            "-bootstrap", "-proxy-id=p", "-node-name=n1", "-partition=default", "-enable-config-gen-logging", "-token=secret",
            "-prometheus-ca-file=ca.pem", "-prometheus-cert-file=c.pem", "-prometheus-key-file=k.pem");
        Assert.Contains("proxy=p service= datacenter=dc7", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", run.Error, StringComparison.Ordinal);
        JsonNode bootstrap = JsonNode.Parse(run.Out)!;
        Assert.Equal("n1", (string?)bootstrap["node"]!["metadata"]!["node_name"]);
        Assert.Equal(
            """{"tls_certificates":[{"certificate_chain":{"filename":"c.pem"},"private_key":{"filename":"k.pem"}}],"""
            + """ "validation_context":{"trusted_ca":{"filename":"ca.pem"}}}""".Trim(),
            bootstrap["static_resources"]!["listeners"]![0]!["filter_chains"]![0]!["transport_socket"]!["typed_config"]!
                ["common_tls_context"]!.ToJsonString());
    }

    [Fact]
    public async Task Partition_tags_follow_the_API_version()
    {
        CliRun run = await CliRun.Create(
            ["connect", "envoy", "-bootstrap", "-sidecar-for=web1"],
            new() { ["CONSUL_HTTP_ADDR"] = _agent.Address, ["CONSUL_FAST_API_VERSION"] = "1.21" });
        Assert.Equal(
            [
                @"^cluster\.(?:passthrough~)?((?:[^.]+~)?(?:[^.]+\.)?[^.]+\.[^.]+\.(?:([^.]+)\.)?[^.]+\.internal[^.]*\.[^.]+\.consul\.)",
                @"^(?:tcp|http)\.upstream\.([^.]+(?:\.[^.]+)?(?:\.([^.]+))?\.[^.]+\.)",
                "default",
            ],
            from tag in JsonNode.Parse(run.Out)!["stats_config"]!["stats_tags"]!.AsArray()
            where $"{tag["tag_name"]}".EndsWith(".partition", StringComparison.Ordinal)
            select $"{tag["regex"] ?? tag["fixed_value"]}");
    }

    public void Dispose()
    {
        _agent.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<CliRun> RunAsync(params string[] args) =>
        CliRun.Create(
            ["connect", "envoy", .. args], new() { ["CONSUL_HTTP_ADDR"] = _agent.Address }, commands: [new ConnectEnvoyCommand()]);

    private static string Gateway(string kind, string id, string service) =>
        $$"""{"Kind":"{{kind}}-gateway","ID":"{{id}}","Service":"{{service}}","Datacenter":"dc1","Proxy":{} }""";

    /// <returns>The agent's address, and the trusted certificates or null for plaintext.</returns>
    private static (string Address, string? Ca) ReadAgent(JsonNode bootstrap)
    {
        JsonNode cluster = bootstrap["static_resources"]!["clusters"]![0]!;
        JsonNode address = cluster["load_assignment"]!["endpoints"]![0]!["lb_endpoints"]![0]!["endpoint"]!["address"]!;
        JsonNode? tls = cluster["transport_socket"]?["typed_config"]!["common_tls_context"];
        return (
            (string?)address["pipe"]?["path"] ?? $"{address["socket_address"]!["address"]}:{address["socket_address"]!["port_value"]}",
            tls is null ? null : (string?)tls["validation_context"]?["trusted_ca"]!["inline_string"] ?? "");
    }

    /// <summary>Applies the changes for current Envoy versions to a bootstrap of Consul 1.10, and writes all names in snake case.</summary>
    private static JsonNode Amend(string recorded)
    {
        const string Options = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";
        (string, string)[] replacements =
        [
            ("loadAssignment", "load_assignment"), ("clusterName", "cluster_name"), ("lbEndpoints", "lb_endpoints"),
            ("typedConfig", "typed_config"), ("\"access_log_path\": \"/dev/null\",", ""),
            ("\"ads\": {},", "\"ads\": {}, \"initial_fetch_timeout\": \"0s\","),
            ("\"envoy.filters.http.router\"", """
                "envoy.filters.http.router", "typed_config": {"@type": "type.googleapis.com/envoy.extensions.filters.http.router.v3.Router"}
                """),
            ("\"http2_protocol_options\": {}", $$"""
                "typed_extension_protocol_options":
                  {"{{Options}}": {"@type": "type.googleapis.com/{{Options}}", "explicit_http_config": {"http2_protocol_options": {} } } }
                """),
            // HTTP/1.1 is the default.
            ("\"http_protocol_options\": {},", ""),
        ];
        foreach ((string old, string current) in replacements) recorded = recorded.Replace(old, current, StringComparison.Ordinal);
        JsonNode bootstrap = JsonNode.Parse(recorded)!;
        bootstrap["layered_runtime"] = JsonNode.Parse("""{"layers":[{"name":"base","static_layer":{"re2.max_program_size.error_level":1048576}}]}""");
        JsonNode ads = bootstrap["dynamic_resources"]!["ads_config"]!;
        ads["grpc_services"] = new JsonArray(ads["grpc_services"]!.DeepClone());
        return bootstrap;
    }
}
