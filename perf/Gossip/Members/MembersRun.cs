using System.Diagnostics;
using System.Globalization;
using System.Net;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Perf.Gossip.Members;

/// <summary>
/// Simulates the client agents of a large encrypted pool beside real agents. Reads one command per line, and prints a line after each:
/// <c>meet HOST</c> joins member 0 to an agent and learns of the real agents; <c>join HOST FIRST COUNT</c> joins members concurrently, and
/// prints how many got a reply; <c>alive FIRST COUNT RATE</c> starts members or changes their tags; <c>dead FIRST COUNT RATE</c> declares
/// them dead; <c>repeat FIRST COUNT RATE</c> retransmits their last messages.
/// </summary>
internal sealed class MembersRun(MemberRecords records, MemberPackets packets, MemberStreams streams)
{
    private const int Port = 8301;

    /// <summary>The default probe interval, which is also the time that a probe has.</summary>
    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(1);

    /// <summary>The shortest suspicion timeout among 10,000 members.</summary>
    private static readonly TimeSpan s_suspicionTimeout = TimeSpan.FromSeconds(16);

    private readonly Dictionary<int, ReadOnlyMemory<byte>> _names = [];
    private readonly byte[] _accuser = "simulated"u8.ToArray();

    public static async Task<int> ExecuteAsync(IPAddress host, string key)
    {
        var address = new IPEndPoint(host, Port);
        var wire = new WireSettings { Keyring = new Keyring() };
        if (wire.Keyring.Add(Convert.FromBase64String(key)) != KeyringResult.Done) throw new ArgumentException("invalid key", nameof(key));
        var records = new MemberRecords(AddressConversion.From(address));
        using var packets = new MemberPackets(address, records, wire);
        var streams = new MemberStreams(records, packets, wire);
        var run = new MembersRun(records, packets, streams);
        await await Task.WhenAny(streams.ListenAsync(address), run.ProbeAgentsAsync(), Task.Run(run.ServeCommandsAsync));
        return 0;
    }

    private static int Parse(string number) => int.Parse(number, CultureInfo.InvariantCulture);

    private static IEnumerable<int> Range(string first, string count) => Enumerable.Range(Parse(first), Parse(count));

    private async Task ServeCommandsAsync()
    {
        while (await Console.In.ReadLineAsync() is { } line)
        {
            int result = await (line.Split(' ') switch
            {
                ["meet", string host] => JoinAsync(host, [0], readsMembers: true),
                ["join", string host, string first, string count] => JoinAsync(host, Range(first, count), readsMembers: false),
                ["alive", string first, string count, string rate] => SpreadAsync(Range(first, count), Parse(rate), Announce),
                ["dead", string first, string count, string rate] => SpreadAsync(Range(first, count), Parse(rate), Kill),
                ["repeat", string first, string count, string rate] => SpreadAsync(Range(first, count), Parse(rate), Find),
                _ => throw new FormatException($"unknown command: {line}"),
            });
            Console.WriteLine(result);
        }
    }

    private PushNodeState Announce(int number)
    {
        PushNodeState member = records.Announce(number);
        _names[number] = member.Name;
        return member;
    }

    private PushNodeState Find(int number) => records.Find(_names[number])!.Value;

    private PushNodeState Kill(int number) => records.Put(Find(number) with { State = NodeState.Dead });

    private async Task<int> JoinAsync(string host, IEnumerable<int> numbers, bool readsMembers)
    {
        var agent = new IPEndPoint(IPAddress.Parse(host), Port);
        PushNodeState[] members = [.. numbers.Select(Announce)];
        long[] replies = await Task.WhenAll(members.Select(member => streams.JoinAsync(agent, member, readsMembers)));
        return replies.Count(static bytes => bytes > 0);
    }

    /// <summary>Changes members at a rate per second, and sends each change to every real agent.</summary>
    private async Task<int> SpreadAsync(IEnumerable<int> numbers, int rate, Func<int, PushNodeState> change)
    {
        var clock = Stopwatch.StartNew();
        int sent = 0;
        // At low rates, each change arrives alone.
        foreach (int[] group in numbers.Chunk(rate < 100 ? 1 : MemberPackets.MessagesPerPacket))
        {
            PushNodeState[] changed = [.. group.Select(change)];
            packets.Broadcast(packet => Array.ForEach(changed, node => Add(packet, node)));
            sent += group.Length;
            TimeSpan ahead = TimeSpan.FromSeconds((double)sent / rate) - clock.Elapsed;
            if (ahead > TimeSpan.Zero) await Task.Delay(ahead);
        }

        return sent;
    }

    private void Add(PacketWriter packet, PushNodeState node)
    {
        // Simulated failures skip the suspicion, in which Consul.Fast would challenge the member. A member's own dead message needs no
        // challenge, and both products treat it as a failure because no leave intent precedes it.
        ReadOnlyMemory<byte> from = records.IsSimulated(node) ? node.Name : _accuser;
        if (node.State == NodeState.Dead) packet.Add(new Dead(node.Incarnation, node.Name, from));
        else packet.Add(MemberRecords.ToAlive(node));
    }

    /// <summary>Probes each real agent as often as a pool of any size does.</summary>
    private async Task ProbeAgentsAsync()
    {
        using var timer = new PeriodicTimer(s_probeInterval);
        while (await timer.WaitForNextTickAsync())
        {
            foreach (PushNodeState agent in records.Agents) _ = ProbeAsync(agent);
        }
    }

    private async Task ProbeAsync(PushNodeState agent)
    {
        if (await packets.PingAsync(agent, s_probeInterval)) return;
        packets.Broadcast(packet => packet.Add(new Suspect(agent.Incarnation, agent.Name, _accuser)));
        await Task.Delay(s_suspicionTimeout);
        if (records.Find(agent.Name)?.Incarnation != agent.Incarnation) return;
        packets.Broadcast(packet => Add(packet, agent with { State = NodeState.Dead }));
        records.Put(agent with { State = NodeState.Dead });
    }
}
