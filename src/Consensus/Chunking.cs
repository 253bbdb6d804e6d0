namespace Consul.Fast.Consensus;

/// <summary>
/// Splits commands that are too large for one log entry. Each chunk is a separate entry with a header in <see cref="LogEntry.Extensions"/>,
/// and the FSM reassembles the chunks.
/// </summary>
public static class Chunking
{
    /// <summary>Payload bytes per chunk, including the command's type byte.</summary>
    public const int ChunkSize = 524288;

    /// <summary>
    /// Maximum size of a command in one entry. Every server must be able to receive it in one request, write it while other writes wait,
    /// and read it back on every start. This is also the RPC port's request limit, so all servers accept the same commands.
    /// </summary>
    public const int EntryMax = 64 << 20;

    /// <summary>Maximum size of a chunked command. The value it sets must fit in a snapshot record, with headroom.</summary>
    public const int CommandMax = 512 << 20;

    /// <summary>The error returned when the last chunk did not complete the command, because chunks were lost in a leader change.</summary>
    public const string Resubmit = "please resubmit call for rechunking";

    private const string TooLarge = "command too large";

    /// <summary>The message type of KV commands, the only commands that are chunked.</summary>
    private const byte KvCommand = 2;

    /// <summary>Returns true if the command must be chunked.</summary>
    public static bool IsNeeded(ReadOnlySpan<byte> command) => command.Length > ChunkSize && command[0] == KvCommand;

    /// <summary>Returns an error if a command of this length is too large to propose, otherwise null.</summary>
    /// <param name="isSplit">Whether the command is chunked.</param>
    public static string? FindError(int length, bool isSplit)
    {
        int max = isSplit ? CommandMax : EntryMax;
        return length <= max ? null : $"{TooLarge} ({length} bytes), max size: {max} bytes";
    }

    /// <summary>Returns whether an error comes from <see cref="FindError"/>.</summary>
    public static bool IsTooLarge(string error) => error.StartsWith(TooLarge, StringComparison.Ordinal);

    /// <summary>Splits a command into chunks that reference the command's memory.</summary>
    /// <param name="operation">A random ID shared by all chunks of the command.</param>
    public static Chunk[] Split(ReadOnlyMemory<byte> command, ulong operation)
    {
        int count = (command.Length + ChunkSize - 1) / ChunkSize;
        var chunks = new Chunk[count];
        for (int i = 0; i < count; i++)
        {
            int start = i * ChunkSize;
            int length = Math.Min(ChunkSize, command.Length - start);
            chunks[i] = new Chunk(command.Slice(start, length), WriteHeader(operation, (uint)i, (uint)count));
        }

        return chunks;
    }

    private static byte[] WriteHeader(ulong operation, uint sequence, uint count)
    {
        Span<byte> header = stackalloc byte[32];
        int length = WriteField(header, 8, operation);
        if (sequence > 0) length += WriteField(header[length..], 16, sequence);
        length += WriteField(header[length..], 24, count);
        return header[..length].ToArray();
    }

    private static int WriteField(Span<byte> output, byte tag, ulong value)
    {
        int length = 0;
        output[length++] = tag;
        for (; value >= 0x80; value >>= 7) output[length++] = (byte)(value | 0x80);
        output[length++] = (byte)value;
        return length;
    }
}

/// <summary>One chunk of a command.</summary>
public readonly record struct Chunk(ReadOnlyMemory<byte> Data, ReadOnlyMemory<byte> Extensions);

/// <summary>
/// The result of the entry that completed a chunked command. Earlier chunks have no result, so a missing result for the last chunk means
/// that a chunk was lost.
/// </summary>
/// <param name="Value">The result of the reassembled command.</param>
public sealed record ChunkedResult(object? Value);
