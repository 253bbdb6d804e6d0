namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>A name under which lookups return the instances of several datacenters.</summary>
/// <param name="Members">Names of datacenters, or <see cref="Wildcard"/>.</param>
internal sealed record DatacenterGroupConfig(string Name, IReadOnlyList<string> Members)
{
    /// <summary>Stands for all federated datacenters.</summary>
    public const string Wildcard = "*";

    public bool HasWildcard => Members.Contains(Wildcard);

    public IEnumerable<string> NamedMembers => Members.Where(static member => member != Wildcard);
}
