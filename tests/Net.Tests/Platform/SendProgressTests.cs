using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Tests.Platform;

[Trait("LinuxOnly", "needs a network namespace")]
public sealed partial class SendProgressTests
{
    private const int NetworkNamespace = 0x40000000;

    [RootFact]
    public async Task Data_that_the_host_once_failed_to_send_is_counted_once()
    {
        // The namespace belongs to one thread and its child processes, and that thread exits afterwards.
        using Socket sender = await Task.Factory.StartNew(
            SendAcrossOutage, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var calls = new LinuxSocketCalls();

        await Until.True(() => calls.GetSendProgress(sender).Acknowledged >= 1000);

        Assert.Equal(calls.GetSendProgress(sender).Acknowledged, calls.GetSendProgress(sender).Written);
    }

    private static Socket SendAcrossOutage()
    {
        Assert.Equal(0, Unshare(NetworkNamespace));
        RunIp("link set lo up");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var sender = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        sender.Connect(listener.LocalEndpoint);
        using var receiver = new NetworkStream(listener.AcceptSocket(), ownsSocket: true);
        receiver.ReadTimeout = (int)Until.Deadline.TotalMilliseconds;
        RunIp("address delete 127.0.0.1/8 dev lo");
        sender.Send(new byte[1000]);
        Assert.True(new LinuxSocketCalls().GetSendProgress(sender) is { Written: >= 1000, Acknowledged: <= 1, HasUnsent: true });
        RunIp("address add 127.0.0.1/8 dev lo");
        receiver.ReadExactly(new byte[1000]);
        return sender;
    }

    private static void RunIp(string arguments)
    {
        using Process ip = Process.Start("ip", arguments);
        ip.WaitForExit();
        Assert.Equal(0, ip.ExitCode);
    }

    [LibraryImport("libc", EntryPoint = "unshare")]
    private static partial int Unshare(int flags);
}
