namespace Consul.Fast.Testing;

/// <summary>The settings of a <see cref="TestAgent"/>.</summary>
public sealed record TestAgentOptions
{
    /// <summary>Enables ACLs that deny by default. <see cref="TestAgent.Token"/> is then a management token.</summary>
    public bool EnableAcls { get; init; }

    /// <summary>Further agent configuration, in HCL.</summary>
    public string? Config { get; init; }

    /// <summary>The path of a <c>consul-fast</c> binary or of <c>consul-fast.dll</c>; null for the agent in this package.</summary>
    public string? Program { get; init; }

    /// <summary>How long the agent may take to become ready.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(60);
}
