namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A table that few commands touch. One line declares it, beside the commands that change it; nothing else has to know.
/// </summary>
internal sealed class GenericTable<TRow>
{
    /// <summary>Its place among all such tables of this process.</summary>
    public int Place { get; } = RareTablePlaces.Next();

    /// <summary>The watch key of a row: its key, distinct from those of other tables.</summary>
    public byte[] TopicOf(ReadOnlySpan<byte> key) => [(byte)Place, .. key];
}

/// <summary>Numbers the tables as they are first used.</summary>
internal static class RareTablePlaces
{
    private static int _count;

    public static int Next()
    {
        int place = Interlocked.Increment(ref _count) - 1;
        return place <= byte.MaxValue ? place : throw new InvalidOperationException("there are more tables than a topic can tell apart");
    }
}
