namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>Follows the links of a <see cref="StreamWorkload"/> through one feed, and resumes at another agent every few seconds.</summary>
/// <param name="rows">The number of keys or instances that each commit changes.</param>
internal sealed class ChainFollower(Round round, ChangeFeed feed, int rows)
{
    private readonly Lock _gate = new();

    /// <summary>The first position, and the last position before each resync, which may belong to a discarded history.</summary>
    private readonly List<(string Position, string Head)> _bookmarks = [];
    private string? _position;
    private volatile string? _head;
    private volatile bool _hasSeenChange;

    /// <summary>The number of the latest link; null before the first resync.</summary>
    public string? Head => _head;

    public async Task FollowAsync(Random random)
    {
        while (true)
        {
            await feed.ReadAsync(random.Pick(round.Deployment.Agents), _position, random.Between(2, 12), Apply);
            await round.DelayAsync(random.Between(0, 1));
        }
    }

    /// <summary>Checks that this follower reaches the last link, and so does a client that resumes from a bookmark.</summary>
    public async Task CheckAsync(string head)
    {
        await round.UntilAsync(() => _head == head, $"{feed} reaches link {head}");
        Assert.True(_hasSeenChange || round.DiscardsWrites, $"{feed} delivered only resyncs");
        (string, string)[] bookmarks;
        lock (_gate) bookmarks = [.. _bookmarks];
        ClusterAgent[] agents = round.Deployment.Agents;
        await Task.WhenAll(bookmarks.Select((bookmark, i) => ResumeAsync(bookmark, agents[i % agents.Length])));

        Task ResumeAsync((string Position, string Head) bookmark, ClusterAgent agent)
        {
            var late = new ChainFollower(round, feed, rows) { _position = bookmark.Position, _head = bookmark.Head };
            return round.UntilAsync(
                async () =>
                {
                    await feed.ReadAsync(agent, late._position, seconds: 1, late.Apply);
                    return late._head == head;
                },
                $"{feed} reaches link {head} from position {bookmark.Position}");
        }
    }

    private void Apply(FeedEvent received)
    {
        if (received.Type is "resync" or "change")
        {
            // A stale server may not have the first commit yet.
            string?[] values = received is { Type: "resync", Values: [] } ? [.. Enumerable.Repeat(">", rows)] : received.Values;
            Assert.True(
                values.Length == rows && values.Distinct().ToArray() is [not null],
                $"{feed} delivered a partial commit: {string.Join(", ", values)}");
            string[] link = values[0]!.Split('>');
            if (received.Type == "change")
            {
                Assert.True(link[0] == _head, $"{feed} has a gap: link {values[0]} follows link {_head}");
                _hasSeenChange = true;
            }
            else
            {
                lock (_gate) _bookmarks.Add(_head is null ? (received.Position!, link[1]) : (_position!, _head));
            }

            _head = link[1];
        }

        _position = received.Position ?? _position;
    }
}
