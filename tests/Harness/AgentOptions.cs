namespace Consul.Fast.Tests.Harness;

/// <summary>Options for starting an agent. The default is a single server with its own ports and data directory.</summary>
internal sealed record AgentOptions
{
    /// <summary>Flag that relaxes gossip timeouts so that members on a busy machine are not marked as failed.</summary>
    public const string RelaxedGossipFlag = """-hcl=gossip_lan { probe_interval = "2s" probe_timeout = "1s" suspicion_mult = 6 }""";

    /// <summary>Flag that starts a new cluster at the state level at which Consul servers can join.</summary>
    public const string LevelZeroFlag = "-hcl=initial_state_level = 0";

    /// <summary>An existing data directory; null creates one that is removed with the agent.</summary>
    public string? DataDir { get; init; }

    /// <summary>The content of a JSON configuration file, or null for no file.</summary>
    public string? Config { get; init; }

    /// <summary>Flags in addition to the harness's defaults.</summary>
    public string[] Flags { get; init; } = [];

    /// <summary>The binary to run, or null for the binary under test.</summary>
    public string? Program { get; init; }

    /// <summary>A command prefix, for example to set limits: <c>prlimit --fsize=…</c>.</summary>
    public string[] Wrapper { get; init; } = [];

    public Dictionary<string, string> Environment { get; init; } = [];

    /// <summary>If false, omits the harness's default flags except for the ports.</summary>
    public bool Server { get; init; } = true;

    public string NodeName { get; init; } = "n1";
}
