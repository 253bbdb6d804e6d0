using FASTER.core;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// A FASTER device backed by <see cref="SegmentFiles"/>. Writes synchronously on the committing thread, so a commit needs no second thread
/// and no separate file.
/// </summary>
/// <remarks>
/// A one-byte sector size prevents FASTER from rewriting bytes that are already durable. A failed write is stored in <see cref="Failure"/>
/// and reported to FASTER as successful, because FASTER reacts to an error by failing permanently on another thread. The log instead
/// discards this instance and opens a new one at the durable tail.
/// </remarks>
internal sealed class SegmentDevice(SegmentFiles files)
    : StorageDeviceBase("raft-log", sectorSize: 1, Devices.CAPACITY_UNSPECIFIED)
{
    /// <summary>The first write that failed, or null.</summary>
    public Exception? Failure { get; private set; }

    public override unsafe void WriteAsync(
        IntPtr sourceAddress,
        int segmentId,
        ulong destinationAddress,
        uint numBytesToWrite,
        DeviceIOCompletionCallback callback,
        object context)
    {
        if (Failure is null)
        {
            try
            {
                files.Write(segmentId, (long)destinationAddress, new ReadOnlySpan<byte>((void*)sourceAddress, (int)numBytesToWrite));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                Failure = failure;
            }
        }
        callback(0, numBytesToWrite, context);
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
