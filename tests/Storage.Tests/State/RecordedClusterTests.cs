using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Checks that replaying the recorded log produces the recorded state.</summary>
public sealed class RecordedClusterTests
{
    private static IEnumerable<LogEntry> Commands => RecordedCluster.Log.Where(static entry => entry.Type == EntryType.Command);

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(65)]
    public void Recorded_log_gives_the_recorded_state(int batchSize)
    {
        using var fixture = new StateFixture();
        foreach (LogEntry[] batch in Commands.Chunk(batchSize)) fixture.Store.Apply(batch, new object?[batch.Length]);
        Assert.Equal(StateStreamText.Format(RecordedCluster.State), StateStreamText.Format(fixture.Snapshot()));
    }

    [Fact]
    public void Failing_entries_of_the_log_report_their_errors()
    {
        using var fixture = new StateFixture();
        var results = new Dictionary<ulong, object?>();
        foreach (LogEntry entry in Commands)
        {
            var result = new object?[1];
            fixture.Store.Apply([entry], result);
            results[entry.Index] = result[0];
        }

        Assert.Equal(new ApplyError("Missing check 'serfHealth' registration"), results[36]);
        Assert.IsType<ApplyError>(results[37]);
        Assert.Equal(new ApplyError("Missing check 'serfHealth' registration"), results[57]);
        Assert.Equal(StateFixture.SessionId, results[58]);
        Assert.Equal(true, results[59]);
        Assert.Null(results[60]);
        Assert.Equal(new ChunkedResult(null), results[61]);
        Assert.Equal(4, Assert.IsType<TxnResponse>(results[56]).Results!.Count);
    }

    [Fact]
    public void Restored_state_is_saved_again_without_loss()
    {
        using var fixture = new StateFixture();
        fixture.Store.Restore(new MemoryStream(RecordedCluster.State));
        byte[] saved = fixture.Snapshot();
        Assert.Equal(StateStreamText.Format(RecordedCluster.State), StateStreamText.Format(saved));
        Assert.Equal(RecordedCluster.State.Length, saved.Length);
        Assert.Equal(RecordedCluster.State[..12], saved[..12]);
    }

    [Fact]
    public void Entries_can_be_applied_after_a_restore()
    {
        using var fixture = new StateFixture();
        fixture.Store.Restore(new MemoryStream(RecordedCluster.State));
        fixture.Index = 65;
        Assert.Null(fixture.Apply(new SessionRequest
        {
            Op = SessionRequest.Destroy,
            Session = new Storage.Records.Session { Id = StateFixture.SessionId },
        }));
        Assert.Null(fixture.Get("locked"));
        Assert.Equal(66ul, fixture.State.IndexOf("sessions"));
        Assert.Equal(66ul, fixture.State.IndexOf("tombstones"));
    }
}
