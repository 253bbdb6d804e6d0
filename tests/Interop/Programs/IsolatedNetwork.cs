using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>
/// A network namespace whose only interface is loopback. Programs in it can use their default ports, and cannot reach update servers or
/// cloud metadata services. The namespace has no name, so it disappears with its last process. Requires root.
/// </summary>
internal sealed partial class IsolatedNetwork : IDisposable
{
    private const int NetworkNamespace = 0x40000000;
    private const int CloseOnExec = 0x80000;
    private const int Inet = 2;
    private const int Stream = 1;

    private readonly SafeFileHandle _namespace = new(
        CallOnNewThread(static () => Unshare(NetworkNamespace) < 0 ? -1 : Open("/proc/thread-self/ns/net", CloseOnExec)), ownsHandle: true);

    /// <summary>The path by which other processes enter the namespace.</summary>
    public string NamespacePath => $"/proc/{Environment.ProcessId}/fd/{_namespace.DangerousGetHandle()}";

    /// <summary>Brings the loopback interface up and adds addresses to it.</summary>
    public async Task ConfigureAsync(IEnumerable<string> addresses)
    {
        await RunAsync(["ip", "link", "set", "lo", "up"]);
        foreach (string address in addresses) await RunAsync(["ip", "address", "add", $"{address}/32", "dev", "lo"]);
    }

    /// <summary>Returns a command line that runs a command in the namespace.</summary>
    public string[] Wrap(string[] command) => ["nsenter", $"--net={NamespacePath}", .. command];

    /// <summary>Runs a command in the namespace, and fails the test unless the command succeeds.</summary>
    public async Task RunAsync(string[] command)
    {
        using var program = new RunningProgram(Path.GetFileName(command[0]), this);
        program.Start(command);
        int exit = await program.WaitForExitAsync();
        Assert.True(exit == 0, $"{string.Join(' ', command)} exited with {exit}:\n{program.Log}");
    }

    public async ValueTask<Stream> ConnectAsync(string address, int port, CancellationToken cancellation = default)
    {
        Socket socket = CreateSocket();
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(address), port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Creates a TCP socket in the namespace. Any thread can use it.</summary>
    public Socket CreateSocket() => new(new SafeSocketHandle(
        CallOnNewThread(() => SetNamespace(_namespace, NetworkNamespace) < 0 ? -1 : OpenSocket(Inet, Stream | CloseOnExec, 0)),
        ownsHandle: true));

    public void Dispose() => _namespace.Dispose();

    /// <summary>A namespace applies to one thread, so calls that enter it run on a thread that exits afterwards.</summary>
    private static int CallOnNewThread(Func<int> call)
    {
        (int Result, int Error) outcome = default;
        var thread = new Thread(() => outcome = (call(), Marshal.GetLastPInvokeError()));
        thread.Start();
        thread.Join();
        return outcome.Result >= 0 ? outcome.Result : throw new Win32Exception(outcome.Error);
    }

    [LibraryImport("libc", EntryPoint = "unshare", SetLastError = true)]
    private static partial int Unshare(int flags);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeFileHandle file, int kind);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static partial int OpenSocket(int family, int type, int protocol);
}
