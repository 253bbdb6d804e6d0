using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Datacenters;

/// <summary>The network coordinates of the servers in all datacenters, as measured by this server's WAN pool. Thread safe.</summary>
/// <param name="wan">Null if the WAN port is disabled.</param>
/// <param name="own">This server's datacenter.</param>
internal sealed class WanMap(IGossipPool? wan, string own)
{
    /// <summary>
    /// Returns the coordinates of the servers that have not left, grouped by datacenter and sorted by datacenter name. Node names have no
    /// datacenter suffix.
    /// </summary>
    public async ValueTask<IReadOnlyList<DatacenterMap>> MapsAsync()
    {
        var found = new SortedDictionary<string, List<Coordinate>>(StringComparer.Ordinal);
        foreach (ServerTags server in Servers())
        {
            if (await PointAsync(server.Name) is not { } point) continue;
            if (!found.TryGetValue(server.Datacenter, out List<Coordinate>? coordinates)) found.Add(server.Datacenter, coordinates = []);
            coordinates.Add(new Coordinate(server.ShortName, "", point));
        }

        return [.. found.Select(static pair => new DatacenterMap(pair.Key, DatacenterMap.WanArea, pair.Value))];
    }

    /// <summary>
    /// Returns the local datacenter and every datacenter with a server that has not left, sorted by median RTT to their servers, then by
    /// name. The local datacenter has distance zero.
    /// </summary>
    public async ValueTask<IReadOnlyList<string>> DatacentersByDistanceAsync()
    {
        if (wan is null) return [own];
        CoordinatePoint? here = await PointAsync(null);
        var distances = new SortedDictionary<string, List<double>>(StringComparer.Ordinal) { [own] = [0] };
        foreach (ServerTags server in Servers())
        {
            if (server.Datacenter == own) continue;
            if (!distances.TryGetValue(server.Datacenter, out List<double>? known)) distances.Add(server.Datacenter, known = []);
            known.Add(CoordinateDistance.Seconds(here, await PointAsync(server.Name)));
        }

        foreach (List<double> each in distances.Values) each.Sort();
        return [.. distances.OrderBy(static pair => pair.Value[pair.Value.Count / 2]).Select(static pair => pair.Key)];
    }

    /// <summary>Returns the estimated RTT to a member in seconds; infinite if either coordinate is unknown.</summary>
    public async ValueTask<double> RoundTripAsync(string member) =>
        wan is null ? double.PositiveInfinity : CoordinateDistance.Seconds(await PointAsync(null), await PointAsync(member));

    private IEnumerable<ServerTags> Servers()
    {
        foreach (Member member in wan?.Members ?? [])
        {
            if (member.Status != MemberStatus.Left && ServerTags.TryRead(member, out ServerTags server)) yield return server;
        }
    }

    /// <summary>Returns a member's coordinate, or null if it is unknown or the pool has stopped.</summary>
    private async ValueTask<CoordinatePoint?> PointAsync(string? name)
    {
        try
        {
            return await wan!.CoordinateAsync(name) is { } coordinate
                ? new CoordinatePoint(coordinate.Vec, coordinate.Error, coordinate.Adjustment, coordinate.Height) : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
