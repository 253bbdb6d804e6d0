namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>The areas that <c>doctor</c> checks, named as in its output and in <c>-only</c>.</summary>
internal static class Areas
{
    public const string Acls = "acls";
    public const string Backups = "backups";
    public const string Certificates = "certificates";
    public const string Clocks = "clocks";
    public const string Disks = "disks";
    public const string Dns = "dns";
    public const string Federation = "federation";
    public const string GossipKeys = "gossip keys";
    public const string Kv = "kv";
    public const string Membership = "membership";
    public const string Peering = "peering";
    public const string Performance = "performance";
    public const string Quorum = "quorum";
    public const string Replication = "replication";
    public const string Services = "services";
    public const string Settings = "settings";
    public const string Versions = "versions";

    /// <summary>Selects the areas that determine whether the next server may be restarted.</summary>
    private const string Cluster = "cluster";

    public static readonly string[] All =
    [
        Acls, Backups, Certificates, Clocks, Disks, Dns, Federation, GossipKeys, Kv, Membership, Peering, Performance, Quorum, Replication,
        Services, Settings, Versions,
    ];

    /// <summary>The values that <c>-only</c> accepts.</summary>
    public static string Choices => string.Join(", ", All.Select(static area => area.Replace(' ', '-')).Prepend(Cluster));

    /// <summary>Parses a comma-separated list of areas. An empty list selects all areas.</summary>
    public static bool TryParse(string list, out HashSet<string> selected, out string error)
    {
        selected = new HashSet<string>(StringComparer.Ordinal);
        error = "";
        foreach (string name in list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            string area = name.Replace('-', ' ');
            if (name != Cluster && !All.Contains(area))
            {
                error = $"Unknown area for -only: {name}. Use one or more of {Choices}";
                return false;
            }

            selected.UnionWith(name == Cluster ? [Membership, Quorum] : [area]);
        }

        if (selected.Count == 0) selected.UnionWith(All);
        return true;
    }
}
