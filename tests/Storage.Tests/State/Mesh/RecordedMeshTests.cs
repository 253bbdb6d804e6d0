using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Checks that replaying a recorded service mesh log, including rejected commands, produces the recorded state.</summary>
public sealed class RecordedMeshTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(200)]
    public void Recorded_log_gives_the_recorded_state(int batchSize)
    {
        using var fixture = new StateFixture();
        foreach (LogEntry[] batch in RecordedCluster.MeshLog.Where(static e => e.Type == EntryType.Command).Chunk(batchSize))
            fixture.Store.Apply(batch, new object?[batch.Length]);
        Assert.Equal(StateStreamText.Format(RecordedCluster.MeshState), StateStreamText.Format(fixture.Snapshot()));
    }

    [Fact]
    public void Restored_state_is_saved_again_without_loss()
    {
        using var fixture = new StateFixture();
        fixture.Store.Restore(new MemoryStream(RecordedCluster.MeshState));
        byte[] saved = fixture.Snapshot();
        Assert.Equal(StateStreamText.Format(RecordedCluster.MeshState), StateStreamText.Format(saved));
        Assert.Equal(RecordedCluster.MeshState.Length, saved.Length);
    }

    /// <summary>The vectors were recorded from Consul's FSM. <c>StateModelTests</c> generates more such commands.</summary>
    [Fact]
    public void Random_commands_match_recorded_Consul_results()
    {
        using var fixture = new StateFixture();
        foreach (string line in RecordedCluster.GetText("mesh-random.txt.gz").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] fields = line.Split('\t');
            byte[] data = Convert.FromHexString(fields[1]);
            string result = ResultText.Apply(fixture.Store, new LogEntry(ulong.Parse(fields[0]), 1, EntryType.Command, data));
            if (result != fields[2] && !ResultText.AreRejections(result, fields[2])) Assert.Fail($"{fields[0]}: {result}, not {fields[2]}");
        }

        Assert.Equal(
            StateStreamText.Format(RecordedCluster.GetBytes("mesh-random-state.bin.gz")), StateStreamText.Format(fixture.Snapshot()));
    }

    /// <summary>
    /// Corrupt commands can create state that snapshots do not preserve, such as a service's name at the time its check was registered, or
    /// a CA configuration without a provider. So the test requires only the restored state, not the original state, to round-trip
    /// unchanged.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Corrupt_commands_are_applied_rejected_or_stop_the_server_cleanly(int seed)
    {
        byte[][] whole = [.. RecordedCluster.MeshLog.Where(static e => e.Type == EntryType.Command).Select(static e => e.Data.ToArray())];
        var random = new Random(seed);
        using var fixture = new StateFixture();
        for (int i = 0; i < 5000; i++)
        {
            byte[] data = (byte[])whole[random.Next(whole.Length)].Clone();
            for (int changes = random.Next(1, 5); changes > 0; changes--) data[random.Next(1, data.Length)] = (byte)random.Next(256);
            ResultText.Apply(fixture.Store, new LogEntry(++fixture.Index, 1, EntryType.Command, data));
        }

        fixture.Store.Restore(new MemoryStream(fixture.Snapshot()));
        byte[] saved = fixture.Snapshot();
        fixture.Store.Restore(new MemoryStream(saved));
        Assert.Equal(StateStreamText.Format(saved), StateStreamText.Format(fixture.Snapshot()));
    }
}
