using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.GoCompat;

/// <summary>System faults in the words that scripts around Consul know.</summary>
public static class GoErrors
{
    /// <summary>The numbers of the system's errors are small; the framework has its own for what it finds by itself.</summary>
    private const int MaxSystemError = 4095;

    /// <summary><c>open f: no such file or directory</c></summary>
    public static string File(string operation, string path, Exception fault) => $"{operation} {path}: {Reason(fault, path)}";

    /// <summary><c>dial tcp 127.0.0.1:8500: connect: connection refused</c></summary>
    public static string Dial(string network, string address, SocketException fault) => $"dial {network} {address}: {Socket(fault)}";

    /// <summary>True for the faults of the file system that a user can cause.</summary>
    public static bool IsFileFault(Exception fault) => fault is IOException or UnauthorizedAccessException;

    /// <summary>What is wrong with a file, without its name: <c>permission denied</c>, <c>no space left on device</c>.</summary>
    public static string Reason(Exception fault, string path) => fault switch
    {
        FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
        PathTooLongException => "file name too long",
        UnauthorizedAccessException => Directory.Exists(path) ? "is a directory" : "permission denied",
        { HResult: > 0 and <= MaxSystemError } => SystemText(fault.HResult),
        _ => fault.Message,
    };

    /// <summary><c>connect: connection refused</c></summary>
    public static string Socket(SocketException fault) => fault.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connect: connection refused",
        SocketError.TimedOut => "connect: connection timed out",
        SocketError.NetworkUnreachable => "connect: network is unreachable",
        SocketError.HostUnreachable => "connect: no route to host",
        SocketError.HostNotFound or SocketError.NoData => "no such host",
        SocketError.AddressNotAvailable => "connect: no such file or directory",
        SocketError.AccessDenied => "connect: permission denied",
        // Only a connection that stood can be reset.
        SocketError.ConnectionReset => "read: connection reset by peer",
        _ => $"connect: {SystemText(fault.NativeErrorCode)}",
    };

    /// <summary>The system's own text, which Consul shows with a small letter.</summary>
    public static string SystemText(int error)
    {
        string text = Marshal.GetPInvokeErrorMessage(error);
        return text.Length == 0 ? text : char.ToLowerInvariant(text[0]) + text[1..];
    }
}
