using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Build;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>A datacenter in <c>admin/cluster.json</c>.</summary>
/// <param name="Servers">The HTTPS URLs of the servers that vote or are meant to. An operator may have added URLs with host names.</param>
/// <param name="SchedulesSnapshots">Whether new servers get a snapshot schedule.</param>
internal sealed record DatacenterDescription(string Name, IReadOnlyList<string> Servers, bool SchedulesSnapshots)
{
    public IEnumerable<IPAddress> Addresses => Servers.Select(FindAddress).OfType<IPAddress>().Distinct();

    /// <summary>The hosts in <see cref="Servers"/> that are not IP addresses.</summary>
    public IEnumerable<string> DnsNames => Servers.Select(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) ? uri : null)
        .Where(static uri => uri?.HostNameType == UriHostNameType.Dns).Select(static uri => uri!.IdnHost).Distinct();

    public static string FormatUrl(IPAddress address) => $"https://{new IPEndPoint(address, SecuredSettings.HttpsPort)}";

    /// <exception cref="UnexpectedShapeException">The JSON does not describe a datacenter.</exception>
    public static DatacenterDescription Read(JsonElement item)
    {
        string name = item.Text("Datacenter");
        string[] servers = [.. item.Items("Servers").Select(static server => server.Text())];
        return NewHost.IsValidName(name) && servers.Length > 0 ? new DatacenterDescription(name, servers, item.Flag("ScheduledSnapshots"))
            : throw new UnexpectedShapeException("each datacenter must have a valid name in Datacenter, and a list of Servers");
    }

    public void WriteFields(Utf8JsonWriter writer)
    {
        writer.WriteString("Datacenter", Name);
        writer.WriteStartArray(nameof(Servers));
        foreach (string url in Servers) writer.WriteStringValue(url);
        writer.WriteEndArray();
        writer.WriteBoolean("ScheduledSnapshots", SchedulesSnapshots);
    }

    public DatacenterDescription WithServers(IEnumerable<IPAddress> added) =>
        this with { Servers = [.. Servers, .. added.Except(Addresses).Select(FormatUrl)] };

    public DatacenterDescription WithVoters(IEnumerable<NewHost> hosts) =>
        WithServers(hosts.Where(static host => host.IsVoter).Select(static host => host.Address));

    public DatacenterDescription WithoutServer(IPAddress address) =>
        this with { Servers = [.. Servers.Where(url => !address.Equals(FindAddress(url)))] };

    /// <summary>
    /// Updates the servers from the gossip pool, and moves the failed and absent ones to the end. A server that is not a member stays
    /// listed while it has a directory, because it may not have started yet.
    /// </summary>
    public DatacenterDescription WithMembers(IReadOnlyList<ClusterMember> members, IEnumerable<HostDirectory> hosts)
    {
        ClusterMember[] voters = [.. members.Where(static member => member is { IsServer: true, IsReadReplica: false })];
        IPAddress[] present = GetAddresses(voters.Where(static member => !member.HasLeft));
        IPAddress[] alive = GetAddresses(voters.Where(static member => member.IsAlive));
        IEnumerable<IPAddress> absent = hosts
            .Where(host => host.Datacenter == Name && host.Role == HostRole.Voter && members.All(member => member.Name != host.Name))
            .Select(static host => host.Address);
        HashSet<IPAddress> retained = [.. present, .. absent];
        string[] servers =
        [
            .. WithServers(present).Servers.Where(url => FindAddress(url) is not { } address || retained.Contains(address))
                .OrderBy(url => FindAddress(url) is { } address && !alive.Contains(address)),
        ];
        // A read replica may outlive all voters.
        return servers.Length > 0 ? this with { Servers = servers } : this;
    }

    private static IPAddress[] GetAddresses(IEnumerable<ClusterMember> members) =>
        [.. members.Select(static member => IPAddress.Parse(member.Address))];

    private static IPAddress? FindAddress(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) && IPAddress.TryParse(uri.Host, out IPAddress? address) ? address : null;
}
