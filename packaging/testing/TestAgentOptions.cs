namespace Consul.Fast.Testing;

/// <summary>The settings of a <see cref="TestAgent"/>.</summary>
public sealed record TestAgentOptions
{
    /// <summary>Enables ACLs that deny by default. <see cref="TestAgent.Token"/> is then a management token.</summary>
    public bool EnableAcls { get; init; }

    /// <summary>
    /// Stores the agent's state in a temporary directory instead of in memory, which <see cref="TestAgent.StopAsync"/> and
    /// <see cref="TestAgent.RestartAsync"/> need. The directory is deleted when the agent is disposed.
    /// </summary>
    public bool Persistent { get; init; }

    /// <summary>
    /// Further agent configuration, in HCL. A node name, ports and a management token in it replace the generated ones. It must not disable
    /// or move the HTTP listener on 127.0.0.1.
    /// </summary>
    public string? Config { get; init; }

    /// <summary>The path of a <c>consul-fast</c> binary or of <c>consul-fast.dll</c>; null for the agent in this package.</summary>
    public string? Program { get; init; }

    /// <summary>How long the agent may take to become ready.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(60);
}
