using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class SingleProtocolServerTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task A_queued_handshake_does_not_time_out_and_its_handler_leaves_the_queue()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        TlsSource tls = files.Load();
        var time = new FakeTimeProvider();
        using var timers = new TimerWheel(time);
        var queue = new HandshakeQueue(maxThreads: 1, waitingMax: 10, time);
        var logger = new RecordingLogger();
        var isHandledInQueue = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var server = new SingleProtocolServer(Handle, tls.ForHttps, s_timeout, timers, logger) { Handshakes = queue };
        await using TcpAcceptor acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), server, new ConnectionLimiter(0), logger);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        Task<SslStream> client;
        using (await OccupiedThread.TakeAsync(queue))
        {
            await socket.ConnectAsync(acceptor.LocalEndPoint);
            client = TestPort.AuthenticateAsync(socket);
            await Until.True(() => queue.Count == 1);
            time.Advance(10 * s_timeout);
        }

        await using SslStream connected = await client;
        Assert.False(await isHandledInQueue.Task.WaitAsync(Until.Deadline));

        Task Handle(TcpConnection connection)
        {
            isHandledInQueue.SetResult(queue.IsCurrent);
            return Task.CompletedTask;
        }
    }
}
