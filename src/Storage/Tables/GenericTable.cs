namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A rarely written table. It is declared in one line next to the commands that write it and needs no other registration.
/// </summary>
internal sealed class GenericTable<TRow>
{
    /// <summary>The table's process-wide ordinal.</summary>
    public int Place { get; } = RareTablePlaces.Next();

    /// <summary>Returns a row's watch key: the row key prefixed with the table's ordinal.</summary>
    public byte[] TopicOf(ReadOnlySpan<byte> key) => [(byte)Place, .. key];
}

/// <summary>Assigns ordinals to tables in order of first use.</summary>
internal static class RareTablePlaces
{
    private static int _count;

    public static int Next()
    {
        int place = Interlocked.Increment(ref _count) - 1;
        return place <= byte.MaxValue ? place : throw new InvalidOperationException("there are more tables than a topic can tell apart");
    }
}
