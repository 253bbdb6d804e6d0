using FASTER.core;

namespace Consul.Fast.Storage.Log;

/// <summary>The files behind a <see cref="LogDevice"/>.</summary>
internal interface ILogFiles
{
    /// <summary>Writes bytes of one page at a log address, without syncing them.</summary>
    void Write(long address, ReadOnlySpan<byte> bytes);
}

/// <summary>
/// The FASTER device of the Raft log and of snapshots. Writes synchronously on the calling thread, and writes each byte once, whether a
/// commit or an iterator delivers it.
/// </summary>
/// <remarks>
/// A one-byte sector size prevents FASTER from rewriting bytes that are already durable. A failed write is stored in <see cref="Failure"/>
/// and reported to FASTER as successful, because FASTER reacts to an error by failing permanently on another thread. The owner instead
/// discards this instance.
/// </remarks>
/// <param name="start">The log address of the first byte to write.</param>
internal sealed class LogDevice(ILogFiles files, long start)
    : StorageDeviceBase("log", sectorSize: 1, Devices.CAPACITY_UNSPECIFIED), IBulkLogEntryConsumer
{
    /// <summary>The log address up to which everything has been written.</summary>
    public long WrittenUntil { get; private set; } = start;

    /// <summary>The first write that failed, or null. Nothing is written after it.</summary>
    public Exception? Failure { get; private set; }

    public override unsafe void WriteAsync(
        IntPtr sourceAddress,
        int segmentId,
        ulong destinationAddress,
        uint numBytesToWrite,
        DeviceIOCompletionCallback callback,
        object context)
    {
        Write(segmentId * SegmentSize + (long)destinationAddress, new ReadOnlySpan<byte>((void*)sourceAddress, (int)numBytesToWrite));
        callback(0, numBytesToWrite, context);
    }

    /// <summary>Writes frames from FASTER's current page ahead of that page's commit.</summary>
    public unsafe void Consume(byte* payloadPtr, int payloadLength, long currentAddress, long nextAddress) =>
        Write(currentAddress, new ReadOnlySpan<byte>(payloadPtr, payloadLength));

    void IBulkLogEntryConsumer.Throttle()
    {
        // Writes are synchronous, so none is pending.
    }

    public override void ReadAsync(
        int segmentId,
        ulong sourceAddress,
        IntPtr destinationAddress,
        uint readLength,
        DeviceIOCompletionCallback callback,
        object context) =>
        throw new NotSupportedException("the log reads its files itself");

    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
        throw new NotSupportedException("the log removes its files itself");

    public override void Dispose()
    {
        // The log owns the files.
    }

    private void Write(long address, ReadOnlySpan<byte> bytes)
    {
        var end = address + bytes.Length;
        var unwritten = Math.Max(address, WrittenUntil);
        if (Failure is not null || unwritten >= end) return;
        try
        {
            files.Write(unwritten, bytes[(int)(unwritten - address)..]);
            WrittenUntil = end;
        }
        // .NET reports a file that exceeds the process's size limit as an argument error.
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            Failure = failure;
        }
    }
}

/// <summary>A no-op commit manager: the log's tail is found by scanning, so commits need no metadata files.</summary>
internal sealed class NoCommitFiles : ILogCommitManager
{
    public void Commit(long beginAddress, long untilAddress, byte[] commitMetadata, long commitNum, bool forceWriteMetadata)
    {
    }

    public byte[]? GetCommitMetadata(long commitNum) => null;

    public IEnumerable<long> ListCommits() => [];

    public void RemoveCommit(long commitNum)
    {
    }

    public void RemoveAllCommits()
    {
    }

    public void OnRecovery(long commitNum)
    {
    }

    public void Dispose()
    {
    }
}
