using System.Net;
using System.Text;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>A fixture that runs real nodes on loopback with fast timing, and stops them all at the end.</summary>
internal sealed class NodeFixture(ITestOutputHelper? output)
{
    private readonly TestLog _log = new(output);
    private readonly List<GossipNode> _nodes = [];

    public static GossipNodeOptions Options(string name, Keyring? keyring = null) => new()
    {
        Name = name,
        Bind = new IPEndPoint(IPAddress.Loopback, 0),
        Tags = [new("role", "test"), new("zone", name)],
        // The local profile transmits an update only twice, so some updates would arrive only with the next push/pull.
        // The multipliers stretch suspicions and queries to 100 s, so that no test sees them expire unless it shortens them.
        Swim = SwimOptions.ConsulLan.ForDevelopment() with { SuspicionMult = 1000, StreamTimeout = TimeSpan.FromMinutes(3) },
        Serf = SerfOptions.Default with
        {
            LeavePropagateDelay = TimeSpan.FromMilliseconds(200),
            QueryTimeoutMult = 1000,
            BroadcastTimeout = Until.Deadline,
        },
        Keyring = keyring,
    };

    public async Task<GossipNode> StartAsync(GossipNodeOptions options)
    {
        GossipNode node = await InTime(GossipNode.StartAsync(options, _log.For(options.Name)), "start");
        _nodes.Add(node);
        return node;
    }

    /// <summary>Starts nodes a, b, ... and joins them.</summary>
    public async Task<GossipNode[]> PoolAsync(
        int count, Func<Keyring>? keyring = null, Func<GossipNodeOptions, GossipNodeOptions>? change = null)
    {
        for (int i = 0; i < count; i++)
        {
            GossipNodeOptions options = Options(((char)('a' + i)).ToString(), keyring?.Invoke());
            GossipNode node = await StartAsync(change?.Invoke(options) ?? options);
            if (i > 0) Assert.Equal(1, (await JoinAsync(node, _nodes[0])).Joined);
        }

        foreach (GossipNode node in _nodes)
        {
            await Until.True(() => node.Members.Count(static m => m.Status == MemberStatus.Alive) == count, "all members alive");
        }

        return [.. _nodes];
    }

    public static Task<JoinReport> JoinAsync(GossipNode node, GossipNode other) =>
        InTime(node.JoinAsync([new JoinAddress(other.Advertised)]), "join");

    /// <summary>Awaits a task, and fails the test if it does not complete in time.</summary>
    public static async Task<T> InTime<T>(Task<T> task, string what)
    {
        Assert.True(await task.EndsWithinAsync(Until.Deadline, TimeProvider.System), $"no end: {what}");
        return await task;
    }

    public static MemberStatus GetStatus(GossipNode node, string name) =>
        node.Members.FirstOrDefault(member => member.Name == name)?.Status ?? MemberStatus.None;

    /// <summary>Waits until a node has logged a line with the given prefix and suffix, which surround a variable address.</summary>
    public Task LoggedAsync(string start, string end = "") => Until.True(
        () => _log.Lines.Any(line => line.StartsWith(start, StringComparison.Ordinal) && line.TrimEnd().EndsWith(end, StringComparison.Ordinal)),
        $"logged: {start}");

    /// <summary>Reads events until one of the given type matches the predicate.</summary>
    public static async Task<T> EventAsync<T>(GossipNode node, Func<T, bool> fits)
        where T : PoolEvent
    {
        using var limit = new CancellationTokenSource(Until.Deadline);
        while (true)
        {
            if (await node.Events.ReadAsync(limit.Token) is T found && fits(found)) return found;
        }
    }

    public static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public async Task StopAsync()
    {
        foreach (GossipNode node in _nodes) await node.DisposeAsync().AsTask().WaitAsync(Until.Deadline);
    }
}
