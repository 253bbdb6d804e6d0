using Consul.Fast.Storage.Records;


namespace Consul.Fast.Daemon.Checks;

/// <summary>An alias check that mirrors the health of a local service or of the local node.</summary>
internal sealed class LocalAliasCheck(LocalAliases aliases, CheckType type) : IRunningCheck
{
    public CheckType Type { get; } = type;

    public void Start() => aliases.Add(this);

    public void Stop() => aliases.Remove(this);
}
