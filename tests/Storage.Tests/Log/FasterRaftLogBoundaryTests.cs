using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Log;
using static Consul.Fast.Storage.Tests.Log.LogFixture;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>
/// A batch reaches the files through an iterator within a page, and through a commit otherwise. These tests tear and fail batches that end
/// before, in the gap at, exactly at and after the end of a page or a segment.
/// </summary>
public sealed class FasterRaftLogBoundaryTests : IDisposable
{
    /// <summary>The distance from the boundary at which the batch under test starts.</summary>
    private const int Approach = 400;

    private readonly TemporaryDirectory _directory = new();

    /// <summary>The boundary's address, and where the batch ends relative to it.</summary>
    public static TheoryData<int, int> Endings
    {
        get
        {
            TheoryData<int, int> endings = [];
            foreach (int boundary in (int[])[PageSize, SegmentSize])
            {
                foreach (int offset in (int[])[-100, -32, -28, -4, 0, 4, 100]) endings.Add(boundary, offset);
            }
            return endings;
        }
    }

    private string Live => _directory.Sub("live");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(Endings))]
    public void Every_byte_is_written_once_and_every_batch_is_synced(int boundary, int offset)
    {
        var io = new FaultyIo();
        List<LogEntry> entries;
        using (var log = Open(Live, io))
        {
            entries = FillUntil(log, boundary - Approach);
            foreach (int size in (int[])[Approach + offset, 200, 200]) Append(log, entries, size);
            Assert.InRange(io.Syncs, entries.Count, int.MaxValue);
            Assert.Equal(0, io.RewrittenBytes);
        }
        using var reopened = Open(Live);
        AssertHolds(reopened, [.. entries]);
    }

    [Theory]
    [MemberData(nameof(Endings))]
    public void Failure_of_any_call_loses_only_its_batch(int boundary, int offset)
    {
        // The second batch is the first after the boundary, or the one that skips the gap.
        foreach (int failingBatch in (int[])[0, 1])
        {
            var calls = 0;
            while (FailAndContinue(boundary, [Approach + offset, 200], failingBatch, calls)) calls++;
            Assert.InRange(calls, 3, 20);
        }
    }

    [Theory]
    [MemberData(nameof(Endings))]
    public void Crash_at_any_step_keeps_the_acknowledged_batches(int boundary, int offset)
    {
        List<LogEntry> entries;
        using (var log = Open(Live)) entries = FillUntil(log, boundary - Approach - 200);
        var (acknowledged, images) = (entries.Count, 0);
        var isWatching = false;
        using var watched = Open(Live, new CrashPointIo(Live, CheckImages));
        Append(watched, entries, 200);
        (acknowledged, isWatching) = (entries.Count, true);
        foreach (int size in (int[])[Approach + offset, 200])
        {
            Append(watched, entries, size);
            acknowledged++;
        }
        Assert.InRange(images, 40, int.MaxValue);

        void CheckImages(CrashPointIo io)
        {
            if (!isWatching) return;
            foreach (string what in io.Images(_directory.Sub("image")))
            {
                using var log = Open(_directory.Sub("image"));
                Assert.True((int)log.LastIndex >= acknowledged, what);
                AssertHolds(log, [.. entries.Take((int)log.LastIndex)]);
                images++;
            }
        }
    }

    [Fact]
    public Task Only_a_batch_that_completes_a_page_queues_work_on_the_thread_pool() => OwnProcess.RunAsync(static async () =>
    {
        using var directory = new TemporaryDirectory();
        using var log = Open(directory.Path);
        await SaturatedPool.RunAsync(() =>
        {
            var queued = ThreadPool.PendingWorkItemCount;
            var entries = FillUntil(log, PageSize - Approach);
            Assert.Equal(queued, ThreadPool.PendingWorkItemCount);
            Append(log, entries, Approach);
            Assert.True(ThreadPool.PendingWorkItemCount > queued);
        });
    });

    /// <returns>False if the batch needs fewer calls, and so succeeded.</returns>
    private bool FailAndContinue(int boundary, int[] sizes, int failingBatch, int calls)
    {
        string directory = _directory.Sub($"{failingBatch}-{calls}");
        var io = new FaultyIo { PartialBytes = 100 };
        List<LogEntry> entries;
        using (var log = Open(directory, io))
        {
            entries = FillUntil(log, boundary - Approach);
            foreach (int size in sizes[..failingBatch]) Append(log, entries, size);
            log.Append([CreateEntry(entries.Count + 1, sizes[failingBatch], seed: 9)]);
            io.CallsUntilFailure = calls;
            if (Record.Exception(log.Sync) is not { } failure) return false;
            Assert.IsType<IOException>(failure);
            AssertHolds(log, [.. entries]);

            io.CallsUntilFailure = -1;
            foreach (int size in (int[])[100, 500, 100]) Append(log, entries, size);
        }
        using var reopened = Open(directory);
        AssertHolds(reopened, [.. entries]);
        return true;
    }

    /// <summary>Appends batches that each stay within a page, until the log ends exactly at an address.</summary>
    private static List<LogEntry> FillUntil(FasterRaftLog log, int end)
    {
        List<LogEntry> entries = [];
        for (var address = (int)LogGeometry.FirstAddress; address < end;)
        {
            var remaining = Math.Min(end - address, PageSize - address % PageSize);
            var size = remaining > 2000 ? 1000 : remaining;
            Append(log, entries, size);
            address += size;
        }
        return entries;
    }

    private static void Append(FasterRaftLog log, List<LogEntry> entries, int frameSize)
    {
        entries.Add(CreateEntry(entries.Count + 1, frameSize));
        log.AppendAndSync(entries[^1]);
    }

    /// <summary>Creates an entry whose batch occupies <paramref name="frameSize"/> bytes if it fits into its page.</summary>
    private static LogEntry CreateEntry(int index, int frameSize, int seed = 0)
    {
        var empty = new LogEntry((ulong)index, 1, EntryType.Command, default);
        var overhead = LogGeometry.Overhead + LogRecord.WriteEntry(new ArrayBufferWriter<byte>(), empty);
        return empty with { Data = Bytes(frameSize - overhead, index + seed) };
    }
}
