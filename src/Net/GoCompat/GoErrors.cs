using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Formats OS errors in Go's wording, which scripts written for Consul expect.</summary>
public static class GoErrors
{
    /// <summary>The largest errno. Other HResult values come from .NET rather than from the OS.</summary>
    private const int MaxSystemError = 4095;

    /// <summary>Formats a file error: <c>open f: no such file or directory</c>. PEM text is omitted: it may be a private key.</summary>
    public static string File(string operation, string path, Exception ex) =>
        $"{operation} {(PemContent.IsIn(path) ? "<PEM text instead of a path>" : path)}: {Reason(ex, path)}";

    /// <summary>Formats a dial error: <c>dial tcp 127.0.0.1:8500: connect: connection refused</c>.</summary>
    public static string Dial(string network, string address, SocketException ex) => $"dial {network} {address}: {Socket(ex)}";

    /// <summary>Returns true for file system errors that a user can cause.</summary>
    public static bool IsFileError(Exception ex) => ex is IOException or UnauthorizedAccessException;

    /// <summary>Returns the reason for a file error, without the path: <c>permission denied</c>, <c>no space left on device</c>.</summary>
    /// <param name="path">If it is known, distinguishes a directory from a denied file.</param>
    public static string Reason(Exception ex, string path = "") => ex switch
    {
        FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
        PathTooLongException => "file name too long",
        EndOfStreamException => "unexpected EOF",
        UnauthorizedAccessException => Directory.Exists(path) ? "is a directory" : "permission denied",
        { HResult: > 0 and <= MaxSystemError } => SystemText(ex.HResult),
        _ => ex.Message,
    };

    /// <summary>Formats a socket error: <c>connect: connection refused</c>.</summary>
    public static string Socket(SocketException ex) => ex.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connect: connection refused",
        SocketError.TimedOut => "connect: connection timed out",
        SocketError.NetworkUnreachable => "connect: network is unreachable",
        SocketError.HostUnreachable => "connect: no route to host",
        SocketError.HostNotFound or SocketError.NoData => "no such host",
        SocketError.AddressNotAvailable => "connect: no such file or directory",
        SocketError.AccessDenied => "connect: permission denied",
        // Only an established connection can be reset.
        SocketError.ConnectionReset => "read: connection reset by peer",
        _ => $"connect: {SystemText(ex.NativeErrorCode)}",
    };

    /// <summary>Returns the OS message for an errno, with a lowercase first letter as in Consul.</summary>
    public static string SystemText(int error)
    {
        string text = Marshal.GetPInvokeErrorMessage(error);
        return text.Length == 0 ? text : char.ToLowerInvariant(text[0]) + text[1..];
    }
}
