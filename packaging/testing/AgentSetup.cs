using System.Globalization;

namespace Consul.Fast.Testing;

/// <summary>The node name, ports, token and command line of a test agent. Values in the test's own configuration take precedence.</summary>
internal sealed class AgentSetup
{
    private static readonly string[] s_portNames = ["http", "dns", "grpc", "server", "serf_lan"];

    private readonly TestAgentOptions _options;

    public AgentSetup(TestAgentOptions options)
    {
        _options = options;
        var config = new HclSettings(options.Config ?? "");

        // An agent with peering opens port 8503 by default. Without peering, the port would change what ports.grpc serves.
        bool hasTlsPort = config.Find("api_version") == "1.21" || config.Find("peering.enabled") == "true"
            || config.Find("ports.grpc_tls") is not null;
        string[] names = hasTlsPort ? [.. s_portNames, "grpc_tls"] : s_portNames;
        Ports = names.Zip(FreePorts.Find(names.Length)).ToDictionary(
            static port => port.First,
            port => int.TryParse(config.Find($"ports.{port.First}"), CultureInfo.InvariantCulture, out int number) ? number : port.Second);
        if (Ports["http"] is <= 0 or > ushort.MaxValue)
            throw new ArgumentException("Config must leave ports.http enabled: TestAgent checks readiness there.", nameof(options));
        NodeName = config.Find("node_name") ?? $"test-{Guid.NewGuid():N}";
        Token = config.Find("acl.tokens.initial_management") ?? config.Find("acl.tokens.master") ?? config.Find("acl_master_token")
            ?? (options.EnableAcls ? Guid.NewGuid().ToString() : null);
    }

    /// <summary>The ports by their names in the <c>ports</c> block. A disabled port is not positive.</summary>
    public IReadOnlyDictionary<string, int> Ports { get; }

    public string NodeName { get; }

    public string? Token { get; }

    /// <param name="dataDirectory">Null for a development agent.</param>
    public IEnumerable<string> CreateArguments(string? dataDirectory)
    {
        List<string> settings =
        [
            $"ports {{ {string.Join(' ', Ports.Select(static port => $"{port.Key} = {port.Value}"))} serf_wan = -1 }}",
            "stop_on_stdin_close = true",
            // A read that arrives before the leader is ready is retried after a random part of this time, which would delay the start.
            "performance { rpc_hold_timeout = \"200ms\" }",
            "log_level = \"INFO\"",
        ];
        if (dataDirectory is not null)
        {
            // The defaults of a development agent that a test can notice.
            settings.Add("server = true bootstrap = true bind_addr = \"127.0.0.1\" performance { raft_multiplier = 1 }");
            settings.Add("connect { enabled = true } ui_config { enabled = true }");
        }

        if (_options.EnableAcls)
            settings.Add($"acl {{ enabled = true default_policy = \"deny\" tokens {{ master = \"{Token}\" agent = \"{Token}\" }} }}");
        if (_options.Config is { } config) settings.Add(config);
        string mode = dataDirectory is null ? "-dev" : $"-data-dir={dataDirectory}";
        return ["agent", mode, $"-node={NodeName}", .. settings.Select(static setting => $"-hcl={setting}")];
    }
}
