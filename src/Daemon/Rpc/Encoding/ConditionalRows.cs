using System.Numerics;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Creates and applies the patches of one method's conditional reads. Thread safe.</summary>
internal sealed class ConditionalRows<TReply, TRow>(
    Func<TReply, IReadOnlyList<TRow>> getRows, Func<TReply, IReadOnlyList<TRow>, TReply> withRows, IEqualityComparer<TRow> comparer)
    : ConditionalRead<TReply>
{
    /// <summary>Separates the fingerprints of methods that return the same rows.</summary>
    private readonly ulong _seed = (ulong)Random.Shared.NextInt64();

    private readonly Func<TRow, TRow, bool> _isSameRow = comparer.Equals;

    public override bool IsHeld(TReply value, string heldVersion, SentVersions sent) =>
        sent.Find(heldVersion) is Snapshot held && AreSame(held.Rows, getRows(value));

    public override RpcResult<TReply> Reduce(
        in RpcResult<TReply> result, string heldVersion, SentVersions sent, RpcEncoder<RpcResult<TReply>> write)
    {
        if (result.Error is not null) return result;
        IReadOnlyList<TRow> rows = getRows(result.Value);
        if (rows.Count == 0) return result;
        var held = sent.Find(heldVersion) as Snapshot;
        if (held is not null && AreSame(held.Rows, rows)) return Patched(result, [], held.Unchanged);

        IReadOnlyList<TRow> added = rows;
        List<int> runs = held is null ? [RowPatch.FromReply, rows.Count] : Compare(held, rows, out added);
        // Shuffled results would otherwise need a new version for every read.
        bool isReordered = added.Count == 0 && rows.Count == held!.Rows.Count;
        Snapshot? next = isReordered ? held : Record(result.Value, rows, held, added, sent, write);
        return next is null ? result : Patched(result, added, next.Unchanged with { Runs = runs });
    }

    public override object? Assemble(RowPatch patch, object? held, TReply received) =>
        patch.Apply(held as IReadOnlyList<TRow> ?? [], getRows(received));

    public override TReply Complete(TReply received, object rows) => withRows(received, (IReadOnlyList<TRow>)rows);

    private RpcResult<TReply> Patched(in RpcResult<TReply> result, IReadOnlyList<TRow> added, RowPatch patch) =>
        RpcResult<TReply>.Ok(withRows(result.Value, added), result.Meta with { Patch = patch });

    /// <summary>Returns the version of these rows, creating it if no caller has received them yet; null if they are too large.</summary>
    private Snapshot? Record(
        TReply value, IReadOnlyList<TRow> rows, Snapshot? held, IReadOnlyList<TRow> added, SentVersions sent,
        RpcEncoder<RpcResult<TReply>> write)
    {
        ulong fingerprint = _seed;
        for (int i = 0; i < rows.Count; i++) fingerprint = (fingerprint * 0x9E3779B97F4A7C15) + (uint)comparer.GetHashCode(rows[i]!);
        if (FindSame() is { } known) return known;

        // Measuring only the added rows ignores the removed ones, so all rows are measured again once the size has grown by half.
        long measured = held?.MeasuredBytes ?? 0;
        long bytes = (held?.Unchanged.Bytes ?? 0) + ByteCounter.Measure(write, RpcResult<TReply>.Ok(withRows(value, added)));
        if (held is null) measured = bytes;
        else if (bytes > measured + (measured / 2)) measured = bytes = ByteCounter.Measure(write, RpcResult<TReply>.Ok(value));

        var created = new Snapshot(fingerprint, bytes, rows, measured);
        // Another read may have recorded the same rows in the meantime.
        return FindSame() ?? (sent.TryAdd(created) ? created : null);

        Snapshot? FindSame() => sent.Find(fingerprint) is Snapshot found && AreSame(found.Rows, rows) ? found : null;
    }

    private bool AreSame(IReadOnlyList<TRow> one, IReadOnlyList<TRow> other) => RowIdentity.AreSame(one, other, _isSameRow);

    /// <summary>Returns the <see cref="RowPatch.Runs"/> that produce the rows from the held rows and the added ones.</summary>
    private List<int> Compare(Snapshot held, IReadOnlyList<TRow> rows, out IReadOnlyList<TRow> added)
    {
        List<int> runs = [];
        List<TRow> missing = [];
        // A held row is used at most once, so that the caller can bound the size of the result.
        bool[] isUsed = new bool[held.Rows.Count];
        int expected = 0;
        for (int i = 0; i < rows.Count; i++)
        {
            TRow row = rows[i];
            int position = expected < isUsed.Length && comparer.Equals(held.Rows[expected], row) ? expected : held.Locate(row, comparer);
            if (position == RowPatch.FromReply || isUsed[position])
            {
                position = RowPatch.FromReply;
                missing.Add(row);
            }
            else
            {
                (isUsed[position], expected) = (true, position + 1);
            }

            bool continuesRun = runs.Count > 0 && position == (runs[^2] == RowPatch.FromReply ? RowPatch.FromReply : runs[^2] + runs[^1]);
            if (continuesRun) runs[^1]++;
            else runs.AddRange(position, 1);
        }

        added = missing;
        return runs;
    }

    /// <param name="measuredBytes">The size at the last measurement of all rows, of this version or one that it derives from.</param>
    private sealed class Snapshot(ulong fingerprint, long bytes, IReadOnlyList<TRow> rows, long measuredBytes)
        : SentVersion(fingerprint, bytes)
    {
        /// <summary>An open-addressing hash table of row positions plus one, built on first use.</summary>
        private volatile int[]? _slots;

        public IReadOnlyList<TRow> Rows => rows;

        public long MeasuredBytes => measuredBytes;

        /// <summary>Returns the position of a row, or <see cref="RowPatch.FromReply"/> if this version lacks it.</summary>
        public int Locate(TRow row, IEqualityComparer<TRow> comparer)
        {
            int[] slots = _slots ??= BuildSlots(comparer);
            int mask = slots.Length - 1;
            for (int slot = comparer.GetHashCode(row!) & mask; slots[slot] != 0; slot = (slot + 1) & mask)
            {
                if (comparer.Equals(rows[slots[slot] - 1], row)) return slots[slot] - 1;
            }

            return RowPatch.FromReply;
        }

        private int[] BuildSlots(IEqualityComparer<TRow> comparer)
        {
            int[] slots = new int[BitOperations.RoundUpToPowerOf2((uint)rows.Count * 2)];
            int mask = slots.Length - 1;
            for (int i = 0; i < rows.Count; i++)
            {
                int slot = comparer.GetHashCode(rows[i]!) & mask;
                while (slots[slot] != 0) slot = (slot + 1) & mask;
                slots[slot] = i + 1;
            }

            return slots;
        }
    }
}
