using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// Changes owners as root, in a directory that another user can write. That user could replace any name with a link to a file elsewhere,
/// so every step works on a descriptor, and none follows a link.
/// </summary>
internal static partial class LinuxFileOwner
{
    private const uint Root = 0;
    private const uint Unchanged = uint.MaxValue;
    private const int FromDescriptor = 0x1000;
    private const int PathOnly = 0x200000 | 0x80000;
    private const uint DirectoryType = 0x4000, RegularType = 0x8000, LinkType = 0xA000;

    private static int NoFollow => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x8000 : 0x20000;

    /// <summary>Gives root's directory, or its empty file without further hard links, the owner and group of an ancestor.</summary>
    /// <param name="names">The components of the path below <paramref name="ancestor"/>.</param>
    /// <exception cref="IOException">The owner cannot be changed.</exception>
    public static void Inherit(string ancestor, ReadOnlySpan<string> names)
    {
        using SafeFileHandle directory = Wrap(Open(ancestor, PathOnly, 0));
        Status owner = GetStatus(directory);
        if (owner.User != Root) Inherit(directory, names, owner);
    }

    /// <summary>Returns whether a directory and all the paths belong to one user other than root.</summary>
    /// <exception cref="IOException">An owner cannot be read.</exception>
    public static bool HaveOwnerOf(string directory, IEnumerable<string> paths)
    {
        uint owner = GetUser(directory);
        return owner != Root && paths.All(path => GetUser(path) == owner);

        static uint GetUser(string path)
        {
            using SafeFileHandle file = Wrap(Open(path, PathOnly, 0));
            return GetStatus(file).User;
        }
    }

    /// <summary>Makes root the owner of a file for one operation that only the owner may perform.</summary>
    /// <exception cref="IOException">The owner cannot be changed or restored.</exception>
    public static T RunAsOwner<T>(SafeFileHandle file, Func<SafeFileHandle, T> operation)
    {
        uint user = GetStatus(file).User;
        Change(file, Root, Unchanged);
        T result = operation(file);
        Change(file, user, Unchanged);
        return result;
    }

    private static void Inherit(SafeFileHandle file, ReadOnlySpan<string> names, Status owner)
    {
        Status status = GetStatus(file);
        if (status.Type == LinkType) throw new IOException("its path has a symbolic link");
        if (names.IsEmpty)
        {
            bool isNew = status is { Type: DirectoryType } or { Type: RegularType, Links: 1, IsEmpty: true };
            if (isNew && status.User == Root) Change(file, owner.User, owner.Group);
            return;
        }

        using SafeFileHandle child = Wrap(OpenAt(file, names[0], PathOnly | NoFollow, 0));
        Inherit(child, names[1..], owner);
    }

    private static void Change(SafeFileHandle file, uint user, uint group)
    {
        // With only the first of these, root would lose access to the file.
        if (!HasFileCapabilities()) throw new IOException("the process lacks one of the capabilities CHOWN, DAC_OVERRIDE and FOWNER");
        if (SetOwner(file, "\0"u8, user, group, FromDescriptor) != 0) throw LastError("chown");
    }

    private static bool HasFileCapabilities()
    {
        const uint Version3 = 0x20080522, ChangeOwner = 1 << 0, OverrideAccess = 1 << 1, ActAsOwner = 1 << 3;
        const uint Needed = ChangeOwner | OverrideAccess | ActAsOwner;
        Span<uint> header = [Version3, 0];
        // The first word has the effective capabilities.
        Span<uint> sets = stackalloc uint[6];
        return ReadCapabilities(header, sets) == 0 ? (sets[0] & Needed) == Needed : throw LastError("capget");
    }

    private static Status GetStatus(SafeFileHandle file)
    {
        const uint WantsBasics = 0x7FF, TypeMask = 0xF000;
        // The words of struct statx.
        Span<uint> words = stackalloc uint[64];
        if (ReadStatus(file, "\0"u8, FromDescriptor, WantsBasics, words) != 0) throw LastError("statx");
        return new(Links: words[4], User: words[5], Group: words[6], Type: words[7] & TypeMask, IsEmpty: (words[10] | words[11]) == 0);
    }

    private static SafeFileHandle Wrap(int descriptor) => descriptor < 0 ? throw LastError("open") : new(descriptor, ownsHandle: true);

    private static IOException LastError(string call) => new($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "openat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenAt(SafeHandle directory, string name, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static partial int ReadStatus(SafeHandle file, ReadOnlySpan<byte> path, int flags, uint wanted, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "fchownat", SetLastError = true)]
    private static partial int SetOwner(SafeHandle file, ReadOnlySpan<byte> path, uint user, uint group, int flags);

    [LibraryImport("libc", EntryPoint = "capget", SetLastError = true)]
    private static partial int ReadCapabilities(Span<uint> header, Span<uint> sets);

    private readonly record struct Status(uint Links, uint User, uint Group, uint Type, bool IsEmpty);
}
