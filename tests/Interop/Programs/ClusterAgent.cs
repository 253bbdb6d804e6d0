namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>An agent of a <see cref="SecuredCluster"/>.</summary>
/// <param name="Api">The agent's HTTPS API, with the management token.</param>
internal sealed record ClusterAgent(string Address, bool IsServer, RunningProgram Program, IsolatedApi Api)
{
    public string Datacenter { get; init; } = "dc1";

    public string Name => Program.Name;

    /// <summary>The agent's <c>instance</c> label in Prometheus.</summary>
    public string Instance => $"{Address}:8501";
}
