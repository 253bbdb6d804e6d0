namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A rarely written table, declared next to the commands that write it: either a <see cref="State.SavedTable{TRow}"/> or a
/// <see cref="DerivedTable{TRow}"/>.
/// </summary>
internal abstract class GenericTable<TRow>
{
    /// <summary>The table's process-wide ordinal.</summary>
    public int Ordinal { get; } = GenericTableOrdinals.Next();

    /// <summary>Returns a row's watch key: the row key prefixed with the table's ordinal.</summary>
    public byte[] GetTopic(ReadOnlySpan<byte> key) => [(byte)Ordinal, .. key];
}

/// <summary>A table that snapshots omit, because restoring the saved tables rebuilds it.</summary>
internal sealed class DerivedTable<TRow> : GenericTable<TRow>;

/// <summary>Assigns ordinals to tables in order of first use.</summary>
internal static class GenericTableOrdinals
{
    private static int _count;

    public static int Next()
    {
        int index = Interlocked.Increment(ref _count) - 1;
        return index <= byte.MaxValue ? index : throw new InvalidOperationException("there are more tables than a topic can tell apart");
    }
}
