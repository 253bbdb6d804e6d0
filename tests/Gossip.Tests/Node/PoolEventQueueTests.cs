using System.Net;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

public sealed class PoolEventQueueTests
{
    private const int BacklogMax = 8;

    private readonly PoolEventQueue _queue = new(BacklogMax, NullLogger.Instance);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Slow_reader_sees_each_member_in_order_and_ends_with_its_latest_state(int seed)
    {
        const int Members = 50;
        var random = new Random(seed);
        Dictionary<string, Member> actual = [], seen = [];
        for (int step = 0; step < 5000; step++)
        {
            MemberEvent change = Change((MemberEventKind)random.Next(5), $"n{random.Next(Members)}", version: step);
            actual[change.Member.Name] = change.Member;
            _queue.Add(change);
            if (random.Next(10) == 0) _queue.Add(new UserPoolEvent((ulong)step, "deploy", default, CanCoalesce: false));
            if (random.Next(100) == 0) Read(random.Next(2 * Members));
        }

        Assert.InRange(Read(int.MaxValue), 0, Members + (2 * BacklogMax));
        Assert.Equal(actual, seen);

        int Read(int limit)
        {
            int count = 0;
            for (; count < limit && _queue.TryRead(out PoolEvent? next); count++)
            {
                if (next is not MemberEvent { Member: var member }) continue;
                Assert.True(member.Port > (seen.GetValueOrDefault(member.Name)?.Port ?? -1));
                seen[member.Name] = member;
            }

            return count;
        }
    }

    [Fact]
    public async Task Events_are_merged_only_beyond_the_backlog_and_a_join_stays_a_join()
    {
        for (int i = 0; i < BacklogMax; i++) _queue.Add(Change(MemberEventKind.Update, "busy", i));
        _queue.Add(Change(MemberEventKind.Join, "new", 1));
        _queue.Add(Change(MemberEventKind.Update, "busy", 100));
        _queue.Add(Change(MemberEventKind.Update, "new", 2));
        _queue.Add(Change(MemberEventKind.Failed, "busy", 101));
        _queue.Complete();

        MemberEvent[] events = await _queue.ReadAllAsync().Cast<MemberEvent>().ToArrayAsync();
        Assert.Equal(
            [(MemberEventKind.Join, "new", 2), (MemberEventKind.Failed, "busy", 101)],
            events[BacklogMax..].Select(static change => (change.Kind, change.Member.Name, change.Member.Port)));
    }

    [Fact]
    public async Task Flood_of_user_events_drops_only_the_oldest_user_events()
    {
        Task<PoolEvent> waiting = _queue.ReadAsync().AsTask();
        _queue.Add(Change(MemberEventKind.Join, "first", 0));
        Assert.IsType<MemberEvent>(await NodeFixture.InTime(waiting, "the first event"));

        _queue.Add(Change(MemberEventKind.Join, "second", 0));
        for (ulong time = 1; time <= 100; time++) _queue.Add(new UserPoolEvent(time, "deploy", default, CanCoalesce: false));
        _queue.Complete();

        PoolEvent[] events = await _queue.ReadAllAsync().ToArrayAsync();
        Assert.Equal([93, 94, 95, 96, 97, 98, 99, 100UL], events.OfType<UserPoolEvent>().Select(static fired => fired.LTime));
        Assert.Equal("second", Assert.Single(events.OfType<MemberEvent>()).Member.Name);
    }

    private static MemberEvent Change(MemberEventKind kind, string name, int version) =>
        new(kind, new Member(name, IPAddress.Loopback, version, [], MemberStatus.Alive));
}
