using Consul.Fast.Gossip.Core.Broadcasts;

namespace Consul.Fast.Gossip.Tests.Core;

public sealed class BroadcastQueueTests
{
    private readonly BroadcastPool _pool = new();
    private readonly BroadcastQueue _queue = new();
    private readonly TakenBroadcasts _taken = new();

    [Fact]
    public void Largest_that_fits_goes_first_and_the_newest_on_ties()
    {
        Add(10);
        Broadcast small = Add(20);
        Broadcast newer = Add(20);
        Add(60);
        Assert.Equal(50 - 22 - 22, _queue.Take(50, 2, _taken));
        Assert.Equal([newer, small], Taken());
    }

    [Fact]
    public void Fewer_transmits_take_priority_over_size()
    {
        Broadcast sent = Add(50);
        _queue.Take(60, 2, _taken);
        Assert.True(_queue.TryPutBack(sent, 4));
        _taken.Clear();
        Broadcast fresh = Add(5);
        _queue.Take(60, 2, _taken);
        Assert.Equal([fresh, sent], Taken());
    }

    [Fact]
    public void Broadcast_is_removed_at_the_retransmit_limit()
    {
        Broadcast broadcast = Add(10);
        for (int i = 1; i <= 4; i++)
        {
            _taken.Clear();
            _queue.Take(100, 2, _taken);
            Assert.Equal([broadcast], Taken());
            Assert.Equal(i < 4, _queue.TryPutBack(broadcast, 4));
        }

        Assert.Equal(0, _queue.Count);
    }

    [Fact]
    public void Refutation_goes_before_everything()
    {
        Add(100);
        Broadcast refutation = Add(10, urgent: true);
        _queue.Take(1000, 2, _taken);
        Assert.Same(refutation, _taken[0]);
        Assert.Equal(2, _taken.Count);
    }

    [Fact]
    public void Most_sent_smallest_oldest_is_dropped_first()
    {
        Broadcast sent = Add(30);
        _queue.Take(40, 2, _taken);
        _queue.TryPutBack(sent, 4);
        Broadcast small = Add(5);
        Broadcast large = Add(6);
        Assert.Same(sent, _queue.TakeLeastUseful());
        Assert.Same(small, _queue.TakeLeastUseful());
        Assert.Same(large, _queue.TakeLeastUseful());
        Assert.Null(_queue.TakeLeastUseful());
    }

    [Fact]
    public void Queue_agrees_with_a_plain_list_under_random_use()
    {
        Random random = new(3);
        List<Broadcast> model = [];
        for (int round = 0; round < 5000; round++)
        {
            if (random.Next(3) > 0) model.Add(Add(random.Next(1, 40)));
            if (model.Count > 0 && random.Next(6) == 0)
            {
                Broadcast removed = model[random.Next(model.Count)];
                model.Remove(removed);
                _queue.Remove(removed);
                _pool.Return(removed);
            }

            if (random.Next(3) == 0) Exchange(model, random.Next(150));
            Assert.Equal(model.Count, _queue.Count);
        }
    }

    private void Exchange(List<Broadcast> model, int available)
    {
        _taken.Clear();
        int left = _queue.Take(available, 2, _taken);
        List<Broadcast> expected = [];
        foreach (int transmits in model.Select(b => b.Transmits).Distinct().Order().ToList())
        {
            while (model.Where(b => b.Transmits == transmits && b.Size + 2 <= available && !expected.Contains(b))
                       .OrderByDescending(b => b.Size).ThenByDescending(b => b.Id).FirstOrDefault() is { } next)
            {
                expected.Add(next);
                available -= next.Size + 2;
            }
        }

        Assert.Equal(expected, Taken());
        Assert.Equal(available, left);
        foreach (Broadcast broadcast in expected)
        {
            if (_queue.TryPutBack(broadcast, 5)) continue;
            model.Remove(broadcast);
            _pool.Return(broadcast);
        }
    }

    private Broadcast Add(int size, bool urgent = false)
    {
        Broadcast broadcast = _pool.Rent();
        broadcast.Size = size;
        broadcast.IsUrgent = urgent;
        _queue.Add(broadcast);
        return broadcast;
    }

    private List<Broadcast> Taken() => [.. Enumerable.Range(0, _taken.Count).Select(i => _taken[i])];
}
