namespace Consul.Fast.Storage.Snapshots;

/// <summary>A snapshot's temporary file cannot be created or written; the message is user-facing.</summary>
public sealed class SnapshotFileException : Exception
{
    public SnapshotFileException(string message, Exception cause)
        : base(message, cause)
    {
    }
}
