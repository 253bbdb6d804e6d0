using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul rtt</c>: prints the distance between two network coordinates.</summary>
internal sealed class RttCommand : ClientCommand
{
    private const string LookupFailed = "Unable to look up agent info: ";
    private const string CoordinatesFailed = "Error getting coordinates: ";

    private readonly Flag<bool> _wan;

    public RttCommand()
        : base(ClientFlagSets.Client) => _wan = Flags.Bool("wan", "Compares two servers in the WAN pool.");

    public override string Name => "rtt";

    public override string Synopsis => "Estimates the latency between two nodes";

    protected override string Usage => """
        Usage: consul-fast rtt [options] node1 [node2]

          Computes the round trip time of a pair of nodes from their network
          coordinates. The second node defaults to the agent's node. Use the node names
          shown by "consul-fast members".

          With -wan, the WAN coordinates of servers are used, and names must include the
          datacenter, as in "myserver.dc1". LAN and WAN coordinates cannot be compared
          with each other.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length is < 1 or > 2) return FailWithHelp(context, "One or two node names must be specified");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        string first = arguments[0];
        string second = arguments.ElementAtOrDefault(1) ?? "";
        if (arguments.Length < 2)
        {
            Reply self = await client.GetAsync("/v1/agent/self");
            if (!self.TryRead(OwnName, out string? own, out string problem)) return context.Fail(LookupFailed + problem);
            second = own;
        }

        if (_wan.Value && !(IsWanName(first) && IsWanName(second)))
            return context.Fail("Node names must be specified as <node name>.<datacenter> with -wan");
        Reply reply = await client.GetAsync(_wan.Value ? "/v1/coordinate/datacenters" : "/v1/coordinate/nodes");
        if (!reply.TryRead(root => Find(root, first, second), out Pair? found, out string error))
            return context.Fail(CoordinatesFailed + error);
        if (found.First is null || found.Second is null)
        {
            context.Error.WriteLine($"Could not find a coordinate for node {GoText.Quote(found.First is null ? first : second)}");
            if (!_wan.Value) AclHint.Write(context, reply, "node:read");
            return ExitCode.Error;
        }

        double milliseconds = CoordinateDistance.Seconds(found.First, found.Second) * 1000;
        string text = milliseconds.ToString("F3", CultureInfo.InvariantCulture);
        context.Out.WriteLine($"Estimated {first} <-> {second} rtt: {text} ms (using {(_wan.Value ? "WAN" : "LAN")} coordinates)");
        return ExitCode.Success;
    }

    private static bool IsWanName(string name) => name.Split('.').Length == 2;

    private string OwnName(JsonElement self)
    {
        JsonElement config = self.Field("Config");
        string node = config.Text("NodeName");
        return _wan.Value ? $"{node}.{config.Text("Datacenter")}" : node;
    }

    private Pair Find(JsonElement root, string first, string second) =>
        _wan.Value ? FindWan(root, first, second) : FindLan(root, first, second);

    /// <summary>Finds the WAN coordinates of both nodes. Returns neither unless both are in the same area.</summary>
    private static Pair FindWan(JsonElement root, string first, string second)
    {
        foreach (IGrouping<string, JsonElement> area in root.Items().GroupBy(static map => map.Text("AreaID")))
        {
            CoordinatePoint? one = null, other = null;
            foreach (JsonElement map in area)
            {
                foreach (JsonElement entry in map.Items("Coordinates"))
                {
                    string name = $"{entry.Text("Node")}.{map.Text("Datacenter")}";
                    if (name == first) one = Point(entry);
                    if (name == second) other = Point(entry);
                }
            }

            if (one is not null && other is not null) return new Pair(one, other);
        }

        return new Pair(null, null);
    }

    private static Pair FindLan(JsonElement root, string first, string second)
    {
        Coordinate[] all = [.. root.Items().Select(static entry =>
            new Coordinate(entry.Text("Node"), entry.Text("Segment"), Point(entry)))];
        (CoordinatePoint? one, CoordinatePoint? other) = CoordinateDistance.Intersect(
            [.. all.Where(each => each.Node == first)], [.. all.Where(each => each.Node == second)]);
        return new Pair(one, other);
    }

    private static CoordinatePoint Point(JsonElement entry)
    {
        JsonElement point = entry.Field("Coord");
        return new CoordinatePoint(
            [.. point.Items("Vec").Select(static number => number.Real())],
            point.Field("Error").Real(), point.Field("Adjustment").Real(), point.Field("Height").Real());
    }

    private sealed record Pair(CoordinatePoint? First, CoordinatePoint? Second);
}
