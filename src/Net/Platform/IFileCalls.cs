using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform;

/// <summary>The file operations that .NET lacks or performs without reporting errors. All throw <see cref="IOException"/>.</summary>
public interface IFileCalls
{
    /// <summary>Whether <see cref="CountNames"/> and <see cref="HasOtherUser"/> can return an answer.</summary>
    bool DetectsSharing { get; }

    /// <summary>Makes a file's content and metadata durable.</summary>
    void SyncFile(SafeFileHandle file, string path);

    /// <summary>Makes a file's content and length durable.</summary>
    void SyncData(SafeFileHandle file);

    /// <summary>Makes a directory's entries durable. Does nothing if permission to do so is denied.</summary>
    void SyncDirectory(string path);

    /// <summary>Limits the amount of a file's data that is waiting to be written to disk. Does not guarantee durability.</summary>
    void WriteBack(SafeFileHandle file);

    /// <summary>Extends a file to a size, and allocates its blocks where that is possible.</summary>
    void Reserve(SafeFileHandle file, string path, long size);

    /// <returns>The number of hard links, or null if it is unknown.</returns>
    uint? CountNames(SafeFileHandle file);

    /// <returns>Whether the file is open elsewhere, or null if that is unknown.</returns>
    bool? HasOtherUser(SafeFileHandle file);

    /// <summary>Locks a file exclusively, creating it if necessary. The OS releases the lock however the process exits.</summary>
    /// <param name="holder">If the file is already locked, the ID of the process that holds the lock; empty if it is unknown.</param>
    /// <returns>The lock, or null if the file is already locked.</returns>
    IDisposable? TryLock(string path, out string holder);

    /// <summary>Opens an existing file for reading, with a shared lock that lasts until it is closed.</summary>
    /// <returns>Null if the file is locked exclusively.</returns>
    SafeFileHandle? TryOpenShared(string path);

    /// <summary>Sets a file's owner and group, each by name or number. An empty value leaves the attribute unchanged.</summary>
    void ChangeOwner(string path, string user, string group);
}
