using System.Net;
using System.Threading.Channels;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Daemon.Tests.Pools;

/// <summary>A gossip pool that records its calls and returns results configured by the test.</summary>
internal sealed class FakePool : IGossipPool
{
    private static readonly Member Self = new("n1", IPAddress.Loopback, 8301, [], MemberStatus.Alive);

    /// <summary>
    /// The calls in order. Fired events appear as <c>name</c> or <c>name coalesced</c>, and key operations as <c>install 00FF relay 3</c>.
    /// </summary>
    public List<string> Calls { get; } = [];

    public List<byte[]> Payloads { get; } = [];

    /// <summary>The error returned when an event is fired, or null for success.</summary>
    public string? Rejection { get; set; }

    /// <summary>The outcome of every key operation.</summary>
    public KeyReport? Report { get; set; } = Create(1, 1, 0);

    /// <summary>Every event and key operation waits for this task.</summary>
    public Task Turn { get; set; } = Task.CompletedTask;

    public Member Local => Self;

    public MemberList Members { get; set; } = [Self];

    public ChannelReader<PoolEvent> Events => throw new NotSupportedException();

    public Keyring? Keyring => null;

    public static KeyReport Create(int nodes, int responses, int errors, params (string Member, string Text)[] messages) => new(
        nodes,
        responses,
        errors,
        messages.ToDictionary(static m => m.Member, static m => m.Text),
        errors > 0 ? new Dictionary<string, int>() : new Dictionary<string, int> { ["a2V5"] = responses },
        new Dictionary<string, int> { [errors > 0 ? "" : "a2V5"] = responses });

    public async Task<string?> FireEventAsync(string name, ReadOnlyMemory<byte> payload, bool canCoalesce)
    {
        Calls.Add(canCoalesce ? $"{name} coalesced" : name);
        Payloads.Add(payload.ToArray());
        await Turn;
        return Rejection;
    }

    public Task<KeyReport?> InstallKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => OperateAsync("install", key, relayFactor);

    public Task<KeyReport?> UseKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => OperateAsync("use", key, relayFactor);

    public Task<KeyReport?> RemoveKeyAsync(ReadOnlyMemory<byte> key, byte relayFactor = 0) => OperateAsync("remove", key, relayFactor);

    public Task<KeyReport?> ListKeysAsync(byte relayFactor = 0) => OperateAsync("list", default, relayFactor);

    public Task<JoinReport> JoinAsync(IReadOnlyList<JoinAddress> addresses, bool ignoreOld = true) => throw new NotSupportedException();

    public Task<bool> LeaveAsync() => throw new NotSupportedException();

    public Task<bool> ForceLeaveAsync(string node, bool prune) => throw new NotSupportedException();

    public Task<bool> UpdateTagsAsync(IReadOnlyCollection<KeyValuePair<string, string>> tags) => throw new NotSupportedException();

    public Task<PoolQuery?> QueryAsync(PoolQueryRequest request) => throw new NotSupportedException();

    public Task<NodeCoordinate?> CoordinateAsync(string? node = null) => throw new NotSupportedException();

    public Task<IReadOnlyDictionary<string, string>> StatisticsAsync() => throw new NotSupportedException();

    private async Task<KeyReport?> OperateAsync(string operation, ReadOnlyMemory<byte> key, byte relayFactor)
    {
        lock (Calls) Calls.Add($"{operation} {Convert.ToHexString(key.Span)} relay {relayFactor}");
        await Turn;
        return Report;
    }
}
