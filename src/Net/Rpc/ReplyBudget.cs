using System.Globalization;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// One agent's memory for the large RPC replies and HTTP responses that it encodes, gathers or decodes. Bytes are counted before they are
/// allocated. A sender that finds no space sends a <see cref="SplitReply"/> through its <see cref="SendShare"/>, and a receiver waits in
/// its <see cref="ReceiveShare"/>. Thread safe.
/// </summary>
/// <remarks>
/// Each connection may exceed the budget by one part that it sends and by one reply that it receives, so that it never depends on a
/// connection that has stalled.
/// </remarks>
/// <param name="bytesMax">The budget while nothing else needs the memory.</param>
/// <param name="getFreeBytes">Returns the size to which other users of the memory reduce the budget; null if there are none.</param>
public sealed class ReplyBudget(long bytesMax, Func<long>? getFreeBytes = null)
{
    /// <summary>A reply of up to this size is not counted and never waits. It needs less memory than its blocking query does.</summary>
    public const int SmallMax = 8 * 1024;

    /// <summary>A reply must fit in an array.</summary>
    public const long LargestBytes = 1L << 30;

    /// <summary>More memory for the replies that peers have not read gains little.</summary>
    public const long UnreadBytesMax = 256L << 20;

    /// <summary>The error for a reply that fits the budget, but not beside everything else in the heap.</summary>
    internal const string OutOfMemoryError = "an agent ran out of memory while it received the reply" + Remedy;

    private const string Remedy = "; read smaller prefixes, use \"snapshot save\" for a backup, or give the agents more memory";

    private long _held;
    private long _resultBytes;

    /// <summary>Creates the largest budget.</summary>
    public ReplyBudget()
        : this(LargestBytes)
    {
    }

    /// <summary>The current budget, which is also the size of the largest reply that the agent can receive.</summary>
    public long BytesMax => Math.Min(bytesMax, FreeBytes);

    /// <summary>The bytes that are counted now.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>The size of the largest reply that fits beside the other users of the memory. It may exceed the budget.</summary>
    internal long FreeBytes => getFreeBytes is null ? bytesMax : Math.Min(getFreeBytes(), LargestBytes);

    /// <summary>Guards all <see cref="ReceiveShare"/>s and their leases, <see cref="ReceivedBytes"/> and <see cref="Waiting"/>.</summary>
    internal Lock ReceiveGate { get; } = new();

    /// <summary>The part of <see cref="Held"/> that belongs to receivers.</summary>
    internal long ReceivedBytes { get; set; }

    /// <summary>The connections on which RPCs wait for memory.</summary>
    internal List<ReceiveShare> Waiting { get; } = [];

    /// <summary>Peers that do not read can fill only this much, which leaves the rest to the replies that are being received.</summary>
    private long UnreadMax => Math.Min(bytesMax / 2, UnreadBytesMax);

    /// <summary>Creates the share of an RPC connection.</summary>
    public SendShare CreateConnectionShare() => new(this, UnreadMax / 4, UnreadMax);

    /// <summary>Creates the share of one HTTP response.</summary>
    public SendShare CreateResponseShare() => new(this, UnreadMax, UnreadMax);

    /// <summary>Creates the share of an HTTP response that is cached. It saves other copies, so it may use the whole budget.</summary>
    public SendShare CreateCacheShare() => new(this, bytesMax, bytesMax);

    /// <summary>
    /// Counts memory that only one response keeps alive: its finished body, or the decoded result from which it is split. That can
    /// neither wait nor shrink. Returns false if other responses retain twice the budget, in which case the caller must drop it.
    /// </summary>
    public bool TryRetainResult(long bytes)
    {
        if (Interlocked.Add(ref _resultBytes, bytes) - bytes < 2 * BytesMax) return true;
        ReleaseResult(bytes);
        return false;
    }

    public void ReleaseResult(long bytes) => Interlocked.Add(ref _resultBytes, -bytes);

    /// <summary>Returns whether an error means that an agent had too little memory for the reply.</summary>
    public static bool IsExcess(string error) => error.EndsWith(Remedy, StringComparison.Ordinal);

    /// <summary>Returns the error for a reply that is larger than its limit.</summary>
    internal static string DescribeExcess(long limit) => string.Create(
        CultureInfo.InvariantCulture,
        $"the reply is larger than the {limit >> 20} MiB of memory that an agent on its route has for replies{Remedy}");

    /// <returns>The new value of <see cref="Held"/>.</returns>
    internal long Add(long bytes) => Interlocked.Add(ref _held, bytes);
}
