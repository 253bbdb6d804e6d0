using System.Runtime.InteropServices;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;
using Xunit.Sdk;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests that a bug in the use of the tables aborts the process before the corrupt state is published.</summary>
public sealed class StateInvariantTests
{
    [Fact]
    public Task Rollback_into_a_published_batch_aborts() => AssertAbortsAsync("store rolled back into an earlier batch", static () =>
    {
        var edit = new StateEdit(StateTables.Empty);
        StateEdit.Savepoint savepoint = edit.Save();
        edit.NextBatch();
        edit.Rollback(savepoint);
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task Wrong_row_count_aborts(int rows, int count)
    {
        TrueException aborted = await Assert.ThrowsAsync<TrueException>(() => OwnProcess.RunAsync(rows, count, static (actual, wrong) =>
        {
            var edit = new ByteMapEdit<int>(new ByteMap<int>(Fill(actual).Root, wrong));
            edit.Remove([0]);
            edit.Freeze();
            return Task.CompletedTask;
        }));
        Assert.Contains("invariant violated: state table has a count that contradicts its rows", aborted.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task Modified_key_aborts() => AssertAbortsAsync("table has keys out of order", static () =>
    {
        ByteMapEdit<int> edit = Fill(ByteMapNode.Capacity + 2);
        foreach (ByteMapEntry<int> row in edit.WithPrefix([ByteMapNode.Capacity - 1])) MemoryMarshal.GetReference(row.Key) = byte.MaxValue;
        // The two leaves are merged once the first one is small.
        for (byte key = 0; key < ByteMapNode.Capacity - 1; key++) edit.Remove([key]);
        return Task.CompletedTask;
    });

    private static ByteMapEdit<int> Fill(int rows)
    {
        var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
        for (int key = 0; key < rows; key++) edit.Set([(byte)key], key);
        return edit;
    }

    private static async Task AssertAbortsAsync(string message, Func<Task> violate)
    {
        TrueException aborted = await Assert.ThrowsAsync<TrueException>(() => OwnProcess.RunAsync(violate));
        Assert.Contains($"invariant violated: state {message}", aborted.Message, StringComparison.Ordinal);
    }
}
