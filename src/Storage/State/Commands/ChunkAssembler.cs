using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Reassembles commands that were too large for one log entry. The chunks of unfinished operations are part of the replicated state.
/// </summary>
internal sealed class ChunkAssembler
{
    /// <summary>More chunks than any command can have; a header that declares more is rejected.</summary>
    public const uint MaxChunks = 1 << 16;

    private readonly SortedDictionary<ulong, ChunkedOperation> _operations = [];
    private ulong _lastTerm;

    /// <summary>Unfinished operations, by operation number.</summary>
    public IReadOnlyCollection<KeyValuePair<ulong, ChunkedOperation>> Operations => _operations;

    /// <summary>
    /// Drops chunks from earlier terms, because a proposer gives up and resends when leadership changes. Called before each chunk, whether
    /// or not it can be parsed.
    /// </summary>
    public void Enter(ulong term)
    {
        if (term <= _lastTerm) return;
        _operations.Clear();
        _lastTerm = term;
    }

    /// <summary>Adds one chunk.</summary>
    /// <returns>True if this chunk completed the operation, in which case <paramref name="command"/> is the reassembled command.</returns>
    public bool TryAdd(in ChunkInfo info, LogEntry entry, [NotNullWhen(true)] out byte[]? command)
    {
        command = null;
        if (!_operations.TryGetValue(info.Operation, out ChunkedOperation? operation))
        {
            operation = new ChunkedOperation(info.Count);
            _operations.Add(info.Operation, operation);
        }

        operation.Set(info.Sequence, new StoredChunk(entry.Term, info.Count, entry.Data));
        if (!operation.IsComplete) return false;
        _operations.Remove(info.Operation);
        command = operation.Join();
        return true;
    }

    /// <summary>Replaces all pending chunks with those from a snapshot.</summary>
    public void Restore(IEnumerable<KeyValuePair<ulong, ChunkedOperation>> operations)
    {
        _operations.Clear();
        _lastTerm = 0;
        foreach ((ulong number, ChunkedOperation operation) in operations)
        {
            _operations[number] = operation;
            foreach ((_, StoredChunk chunk) in operation.Chunks) _lastTerm = Math.Max(_lastTerm, chunk.Term);
        }
    }

    /// <summary>Returns a copy of the pending operations that later chunks do not affect.</summary>
    public List<KeyValuePair<ulong, ChunkedOperation>> Capture() =>
        [.. _operations.Select(static o => KeyValuePair.Create(o.Key, o.Value.Copy()))];
}

/// <summary>The chunks received so far for one operation.</summary>
internal sealed class ChunkedOperation(uint count)
{
    private readonly SortedDictionary<uint, StoredChunk> _chunks = [];

    public uint Count { get; } = count;

    public IReadOnlyDictionary<uint, StoredChunk> Chunks => _chunks;

    /// <summary>Whether all chunks have arrived. An empty chunk is treated as missing.</summary>
    public bool IsComplete => _chunks.Count == Count && _chunks.Values.All(static c => c.Data.Length > 0);

    public void Set(uint sequence, StoredChunk chunk)
    {
        if (sequence < Count) _chunks[sequence] = chunk;
    }

    public byte[] Join()
    {
        byte[] joined = new byte[_chunks.Values.Sum(static c => c.Data.Length)];
        int position = 0;
        foreach (StoredChunk chunk in _chunks.Values)
        {
            chunk.Data.CopyTo(joined.AsMemory(position));
            position += chunk.Data.Length;
        }

        return joined;
    }

    public ChunkedOperation Copy()
    {
        var copy = new ChunkedOperation(Count);
        foreach ((uint sequence, StoredChunk chunk) in _chunks) copy.Set(sequence, chunk);
        return copy;
    }
}

/// <param name="Term">The term of the chunk's log entry.</param>
/// <param name="Count">The chunk count declared by this chunk; the first chunk's count takes precedence.</param>
/// <param name="Data">This chunk's part of the command.</param>
internal readonly record struct StoredChunk(ulong Term, uint Count, ReadOnlyMemory<byte> Data);
