using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares a <see cref="WriteResultQueue"/> with a plain list, which defines the evictions that all servers must share.</summary>
public sealed class WriteResultPropertyTests
{
    private const int Steps = 2000;

    [Theory]
    [InlineData(1, 20, 3)]
    [InlineData(2, 20, 40)]
    [InlineData(3, 100, 12)]
    [InlineData(4, 300, 1)]
    [InlineData(5, 300, 30)]
    public void Queue_agrees_with_the_reference_model(int seed, int count, int owners)
    {
        var random = new Random(seed);
        var limits = new WriteResultLimits(count, Bytes: 3 * count, Age: TimeSpan.FromSeconds(count));
        var queue = new WriteResultQueue(limits, []);
        var model = new ReferenceModel(limits, []);
        WriteResult[] committed = [];
        var captures = new List<(WriteResult[] Expected, IEnumerable<WriteResult> Captured)>();
        long clock = 0;
        for (int step = 1; step <= Steps; step++)
        {
            bool isFair = step > Steps / 4;
            clock += random.Next(3 * count) == 0 ? random.Next(count * 1500) : random.Next(500);
            var row = new WriteResult
            {
                Sequence = queue.Newest.Sequence + 1,
                Low = (ulong)step,
                Owner = isFair ? (ulong)random.Next(random.Next(owners) + 2) : 0,
                Clock = clock,
                Value = random.Next(3) == 0 ? null : new byte[random.Next(random.Next(24) + 1)],
            };
            queue.Add(row);
            queue.Trim(clock, isFair);
            model.Add(row, isFair);
            CompareLookups(model, queue, random, row);

            if (random.Next(25) == 0) captures.Add((committed, queue.CaptureCommitted()));
            if (random.Next(300) == 0) (queue, model) = (queue.CopyCommitted(), new ReferenceModel(limits, [.. committed]));
            if (random.Next(4) > 0) continue;
            queue.Commit();
            committed = [.. model.Rows];
        }

        Assert.All(captures, static capture => Assert.Equal(capture.Expected, capture.Captured));
    }

    private static void CompareLookups(ReferenceModel model, WriteResultQueue queue, Random random, WriteResult newest)
    {
        Assert.Equal((model.Rows.Count, model.Rows[^1]), (queue.Count, queue.Newest));
        var id = new WriteId
        {
            Low = newest.Low - (ulong)random.Next(2 * queue.Count),
            Owner = newest.Owner,
            Age = random.NextInt64(newest.Clock - model.Rows[0].Clock + 1),
        };
        WriteResult expected = model.Rows.Find(row => row.Low == id.Low);
        Assert.Equal((expected.Sequence > 0, expected), (queue.TryFind(id, out WriteResult found), found));
        Assert.Equal(model.MayHaveEvicted(id, newest.Clock), queue.MayHaveEvicted(id, newest.Clock));
    }

    private sealed record ReferenceModel(WriteResultLimits Limits, List<WriteResult> Rows)
    {
        private bool HasTooManyRows => Rows.Count > Limits.Count;

        private bool HasTooManyBytes => Rows.Sum(static row => row.Value?.Length ?? 0) > Limits.Bytes;

        public void Add(WriteResult added, bool isFair)
        {
            Rows.Add(added);
            for (int evicted = 0; Rows.Count > 1; evicted++)
            {
                bool expires = evicted < 64 && added.Clock - Rows[1].Clock >= Limits.Age.TotalMilliseconds;
                if (!expires && (isFair || !(HasTooManyRows || HasTooManyBytes))) break;
                Rows.RemoveAt(0);
            }

            while (isFair && HasTooManyRows)
            {
                int position = FindOldestOfLargest(static _ => 1);
                ulong owner = Rows[position].Owner;
                Rows.RemoveAt(position);
                int next = Rows.FindIndex(row => row.Owner == owner);
                if (position > 0 && next >= 0) Rows[next] = Rows[next] with { FollowsGap = true };
            }

            while (isFair && HasTooManyBytes)
            {
                int position = FindOldestOfLargest(static row => (row.Value?.Length ?? 0) - 1);
                Rows[position] = Rows[position] with { Value = WriteResultValue.Evicted };
            }
        }

        public bool MayHaveEvicted(WriteId id, long clock) => id.Age > 0
            && Rows.DistinctBy(static row => row.Owner).Any(oldest => oldest.Clock >= clock - id.Age - 2000
                && ((oldest == Rows[0] && oldest.Sequence > 1) || (oldest.FollowsGap && (oldest.Owner == 0 || oldest.Owner == id.Owner))));

        /// <summary>Groups are in the order of their first rows, and the first of several largest groups is chosen.</summary>
        private int FindOldestOfLargest(Func<WriteResult, int> weigh) =>
            Rows.IndexOf(Rows.Where(row => weigh(row) > 0).GroupBy(static row => row.Owner).MaxBy(rows => rows.Sum(weigh))!.First());
    }
}
