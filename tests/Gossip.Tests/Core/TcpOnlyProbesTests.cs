using Consul.Fast.Gossip.Core.Swim;

namespace Consul.Fast.Gossip.Tests.Core;

/// <summary>Tests which series of probes indicate blocked UDP.</summary>
public sealed class TcpOnlyProbesTests
{
    private readonly TcpOnlyProbes _probes = new(TimeSpan.FromSeconds(1));
    private readonly byte[] _member = [1];
    private readonly byte[] _other = [2];

    [Fact]
    public void Member_is_reported_from_its_fifth_probe_until_it_acks()
    {
        for (uint seqNo = 0; seqNo < 10; seqNo += 2)
        {
            Assert.Empty(_probes.FindBlocked(TimeSpan.Zero));
            _probes.Add(_member, seqNo, TimeSpan.Zero);
            _probes.OnUdpAck(seqNo + 1, _other);
        }

        Assert.Same(_member, Assert.Single(_probes.FindBlocked(TimeSpan.Zero)));
        Assert.Empty(_probes.FindBlocked(TimeSpan.FromMinutes(5)));
        _probes.OnUdpAck(10, _member);
        Assert.Empty(_probes.FindBlocked(TimeSpan.Zero));
    }

    [Fact]
    public void Different_members_are_reported_until_any_ack_arrives()
    {
        for (byte i = 0; i < 5; i++) _probes.Add([i], i, TimeSpan.Zero);
        Assert.Equal(5, _probes.FindBlocked(TimeSpan.Zero).Count());
        _probes.OnUdpAck(5, _other);
        Assert.Empty(_probes.FindBlocked(TimeSpan.Zero));
    }

    [Fact]
    public void Member_whose_acks_are_late_is_never_reported()
    {
        for (uint seqNo = 2; seqNo < 20; seqNo++)
        {
            _probes.Add(_member, seqNo, TimeSpan.Zero);
            Assert.Empty(_probes.FindBlocked(TimeSpan.Zero));
            _probes.OnUdpAck(seqNo - 2, name: null);
        }
    }
}
