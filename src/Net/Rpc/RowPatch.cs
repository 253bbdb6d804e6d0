using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Describes how the caller of a conditional read assembles the result's rows from the rows that it holds and the rows in the reply.
/// </summary>
/// <param name="Version">The version to name in the next read. If it is the held version, the caller keeps the rows that it holds.</param>
/// <param name="Bytes">An upper bound on the encoded size of the version's rows.</param>
/// <param name="Runs">
/// Pairs of a start and a count, in result order. The start is a position in the held rows, or <see cref="FromReply"/>. Empty if the
/// result is exactly the held rows.
/// </param>
public sealed record RowPatch(string Version, long Bytes, IReadOnlyList<int> Runs)
{
    /// <summary>The start of a run that takes the next rows of the reply.</summary>
    public const int FromReply = -1;

    private const int FixedItems = 2;

    public static RowPatch Read(ref MsgPackReader reader)
    {
        int count = reader.ReadArrayHeader() - FixedItems;
        if (count < 0 || count % 2 != 0) reader.Fail();
        string version = reader.ReadRecurringString();
        long bytes = reader.ReadInt64();
        int[] runs = reader.Failed || count == 0 ? [] : new int[count];
        for (int i = 0; i < runs.Length; i++) runs[i] = reader.ReadInt32();
        return new RowPatch(version, bytes, runs);
    }

    public void Write(MsgPackWriter writer)
    {
        writer.WriteArrayHeader(FixedItems + Runs.Count);
        writer.WriteString(Version);
        writer.WriteInt64(Bytes);
        for (int i = 0; i < Runs.Count; i++) writer.WriteInt64(Runs[i]);
    }

    /// <summary>Returns the result's rows, or null if the runs do not fit the two lists.</summary>
    public IReadOnlyList<T>? Apply<T>(IReadOnlyList<T> held, IReadOnlyList<T> received)
    {
        if (Runs.Count == 0) return held.Count > 0 && received.Count == 0 ? held : null;
        var rows = new List<T>(held.Count + received.Count);
        int taken = 0;
        for (int run = 0; run < Runs.Count; run += 2)
        {
            bool isReceived = Runs[run] == FromReply;
            (IReadOnlyList<T> source, int start, int count) = (isReceived ? received : held, isReceived ? taken : Runs[run], Runs[run + 1]);
            if (start < 0 || count < 0 || count > source.Count - start || count > rows.Capacity - rows.Count) return null;
            for (int i = 0; i < count; i++) rows.Add(source[start + i]);
            if (isReceived) taken += count;
        }

        return taken == received.Count ? rows : null;
    }
}
