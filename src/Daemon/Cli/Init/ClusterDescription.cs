using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>The content of <c>admin/cluster.json</c>.</summary>
/// <param name="Datacenters">The primary datacenter comes first.</param>
/// <param name="HasAudit">Whether new hosts get an audit log.</param>
internal sealed record ClusterDescription(IReadOnlyList<DatacenterDescription> Datacenters, bool HasAudit)
{
    /// <summary>Whether hosts get <c>acl.restrict_escape_hatches</c>. The hosts of an earlier version's cluster may not know it.</summary>
    public bool RestrictsEscapeHatches { get; init; } = true;

    /// <summary>Whether hosts get <c>xds.dynamic_updates</c>. Those of an earlier version's cluster do not.</summary>
    public bool UsesDynamicUpdates { get; init; } = true;

    /// <summary>Whether clients get <c>dns_config.stale_if_error</c>. Those of an earlier version's cluster do not.</summary>
    public bool ServesStaleDns { get; init; } = true;

    /// <summary>Whether the servers of the primary datacenter start from a server token.</summary>
    public bool HasServerToken { get; init; }

    public DatacenterDescription Primary => Datacenters[0];

    /// <exception cref="UnexpectedShapeException">The JSON does not describe a cluster.</exception>
    public static ClusterDescription Read(JsonElement root) =>
        new([DatacenterDescription.Read(root), .. root.Items("Secondaries").Select(DatacenterDescription.Read)], root.Flag("Audit"))
        {
            RestrictsEscapeHatches = root.Flag("RestrictEscapeHatches"),
            UsesDynamicUpdates = root.Flag("DynamicUpdates"),
            ServesStaleDns = root.Flag("StaleDNS"),
            HasServerToken = root.Flag("ServerToken"),
        };

    /// <param name="name">Empty for the primary datacenter.</param>
    /// <exception cref="CommandException">The cluster has no such datacenter.</exception>
    public DatacenterDescription Get(string name) => name.Length == 0 ? Primary
        : Datacenters.FirstOrDefault(datacenter => datacenter.Name == name) ?? throw new CommandException(
            $"The cluster has no datacenter {GoText.Quote(name)}, only {string.Join(", ", Datacenters.Select(static each => each.Name))}. "
            + "To create one, use \"consul-fast init federate\".");

    /// <summary>Replaces the datacenter of the same name.</summary>
    public ClusterDescription With(DatacenterDescription datacenter) =>
        this with { Datacenters = [.. Datacenters.Select(each => each.Name == datacenter.Name ? datacenter : each)] };

    /// <summary>Returns the addresses of the servers of all other datacenters.</summary>
    public IEnumerable<IPAddress> GetWanPeers(string datacenter) =>
        Datacenters.Where(each => each.Name != datacenter).SelectMany(static each => each.Addresses);

    public string Format() => CliJson.Text(writer =>
    {
        writer.WriteStartObject();
        Primary.WriteFields(writer);
        writer.WriteBoolean("Audit", HasAudit);
        writer.WriteBoolean("RestrictEscapeHatches", RestrictsEscapeHatches);
        writer.WriteBoolean("DynamicUpdates", UsesDynamicUpdates);
        writer.WriteBoolean("StaleDNS", ServesStaleDns);
        writer.WriteBoolean("ServerToken", HasServerToken);
        writer.WriteStartArray("Secondaries");
        foreach (DatacenterDescription secondary in Datacenters.Skip(1))
        {
            writer.WriteStartObject();
            secondary.WriteFields(writer);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }) + "\n";
}
