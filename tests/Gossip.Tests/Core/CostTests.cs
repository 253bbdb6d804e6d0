using System.Buffers;
using System.Text;
using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Coordinates;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Tests.Core.Fakes;

namespace Consul.Fast.Gossip.Tests.Core;

/// <summary>Runs alone, because its CPU load would delay the probes of other tests.</summary>
[CollectionDefinition(nameof(CostTests), DisableParallelization = true)]
public sealed class CostCollection;

[Collection(nameof(CostTests))]
public sealed class CostTests
{
    private static readonly GossipAddress Outsider = GossipAddress.IPv4(10, 1, 0, 1, 8301);

    [Fact]
    public void Packets_of_a_steady_state_allocate_nothing()
    {
        NullOutput output = new();
        GossipCore core = Pool(64, output);
        TimeSpan now = TimeSpan.FromSeconds(120);
        core.Tick(now);
        Traffic traffic = new(core, output);
        traffic.Run(ref now, 3000);
        int packets = output.Packets;
        long allocated = Allocations.Least(() => traffic.Run(ref now, 40_000));
        Assert.True(output.Packets - packets > 100_000, $"only {output.Packets - packets} packets");
        Assert.Equal(0, allocated);
    }

    [Fact]
    public Task Table_of_ten_thousand_members_is_small() => OwnProcess.RunAsync(static () =>
    {
        const int Members = 10_000;
        long before = OwnProcess.Held();
        NullOutput output = new();
        GossipCore core = Pool(Members, output);
        TimeSpan now = TimeSpan.Zero;
        byte[] payload = PingPayload();
        // Record an RTT for every member, as would be the case after a few hours.
        for (int i = 0; i < 3 * Members; i++)
        {
            now += TimeSpan.FromSeconds(1);
            core.Tick(now);
            core.OnAckResp(now, new AckResp(output.LastPing, payload), now);
        }

        long used = OwnProcess.Held() - before;
        Assert.Equal(Members, core.MemberCount);
        Assert.True(used < 15_000_000, $"{used} bytes");
        GC.KeepAlive(core);
        return Task.CompletedTask;
    });

    private static byte[] PingPayload()
    {
        ArrayBufferWriter<byte> writer = new();
        PlainCodec.Instance.EncodePingPayload(CoordinateMath.Origin, writer);
        return writer.WrittenSpan.ToArray();
    }

    private static Alive Member(int index, uint incarnation) => new(
        incarnation, Encoding.ASCII.GetBytes($"some-host-name-{index}"), GossipAddress.IPv4(10, 0, (byte)(index >> 8), (byte)index, 8301),
        Encoding.ASCII.GetBytes($"acls=0,build=1.10.12:,dc=dc1,id=37803610-a734-df09-42d1-07a1b7f{index:D5},role=node,segment=,vsn=2,vsn_max=3,vsn_min=2"),
        VersionVector.Consul);

    private static GossipCore Pool(int members, NullOutput output)
    {
        GossipCoreSettings settings = new(
            SwimOptions.ConsulLan, SerfOptions.Consul, "me"u8.ToArray(), Outsider, "role=node"u8.ToArray(), VersionVector.Consul, 8301, 1);
        GossipCore core = new(settings, PlainCodec.Instance, OpenPolicy.Instance, output);
        core.Start(TimeSpan.Zero);
        for (int i = 1; i < members; i++) core.OnAlive(TimeSpan.Zero, Member(i, 1), Outsider);
        return core;
    }

    /// <summary>Generates a member's steady-state traffic: pings, indirect pings, new and stale updates, and gossip rounds.</summary>
    private sealed class Traffic(GossipCore core, NullOutput output)
    {
        private readonly byte[] _payload = PingPayload();
        private readonly byte[] _me = "me"u8.ToArray();
        private readonly byte[] _relayed = [(byte)SerfMessageType.QueryResponse, 1, 2, 3];
        private readonly Alive[] _members = [.. Enumerable.Range(1, 63).Select(i => Member(i, 1))];
        private uint _round = 1;

        public void Run(ref TimeSpan now, int rounds)
        {
            for (int i = 0; i < rounds; i++)
            {
                now += TimeSpan.FromMilliseconds(20);
                Alive member = _members[i % _members.Length];
                core.OnPing(now, new Ping(_round, _me, member.Addr, member.Node), Outsider);
                core.OnIndirectPing(now, new IndirectPing(_round, member.Addr, member.Node, true, Outsider, member.Node), Outsider);
                core.OnAckResp(now, new AckResp(output.LastPing, _payload), now);
                core.OnAlive(now, member, Outsider);
                core.OnSuspect(now, new Suspect(0, member.Node, _me));
                core.OnRelay(now, new Relay(Outsider, member.Node, _relayed));
                if (i % 50 == 0) core.OnAlive(now, member with { Incarnation = ++_round + 1 }, Outsider);
                core.Tick(now);
                core.OnAckResp(now, new AckResp(output.LastPing, _payload), now);
            }
        }
    }
}
