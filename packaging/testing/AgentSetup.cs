using System.Globalization;
using System.Text.RegularExpressions;

namespace Consul.Fast.Testing;

/// <summary>The node name, ports, token and command line of a test agent. Values in the test's own configuration take precedence.</summary>
internal sealed partial class AgentSetup
{
    private static readonly string[] s_portNames = ["http", "dns", "grpc", "server", "serf_lan"];

    private readonly TestAgentOptions _options;

    public AgentSetup(TestAgentOptions options)
    {
        _options = options;
        string config = StringOrComment().Replace(options.Config ?? "", "${string}");
        string ports = string.Join(' ', PortsBlock().Matches(config).Select(static block => block.Value));
        Ports = s_portNames.Zip(FreePorts.Find(s_portNames.Length)).ToDictionary(
            static port => port.First,
            port => FindValue(ports, port.First) is { } text && int.TryParse(text, CultureInfo.InvariantCulture, out int number)
                ? number
                : port.Second);
        if (Ports["http"] is <= 0 or > ushort.MaxValue)
            throw new ArgumentException("Config must leave ports.http enabled: TestAgent checks readiness there.", nameof(options));
        NodeName = FindValue(config, "node_name") ?? $"test-{Guid.NewGuid():N}";
        Token = FindValue(config, "initial_management") ?? FindValue(config, "master|acl_master_token")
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

    /// <summary>Returns the last non-empty string or number that is assigned to a key.</summary>
    private static string? FindValue(string config, string keyPattern) =>
        Regex.Matches(config, $"""(?<![\w-])"?(?:{keyPattern})"?\s*[=:]\s*(?:"(?<value>[^"]+)"|(?<value>-?\d+))""")
            .LastOrDefault()?.Groups["value"].Value;

    [GeneratedRegex("""(?<string>"(?:[^"\\]|\\.)*")|(?:#|//)[^\n]*|/\*.*?\*/""", RegexOptions.Singleline)]
    private static partial Regex StringOrComment();

    [GeneratedRegex("""\bports"?\s*[=:]?\s*\{[^}]*\}""")]
    private static partial Regex PortsBlock();
}
