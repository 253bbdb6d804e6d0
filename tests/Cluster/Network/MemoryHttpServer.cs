using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Serves an HTTP API with Kestrel on the in-memory network.</summary>
internal sealed class MemoryHttpServer(INetwork network) : IConnectionListenerFactory
{
    /// <summary>Kestrel's timeouts use the real clock, so they must never expire.</summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(365);

    public static async Task<KestrelServer> StartAsync<T>(INetwork network, IPEndPoint endPoint, IHttpApplication<T> application)
        where T : notnull
    {
        var options = new KestrelServerOptions();
        (options.Limits.KeepAliveTimeout, options.Limits.RequestHeadersTimeout) = (NoTimeout, NoTimeout);
        (options.Limits.MinRequestBodyDataRate, options.Limits.MinResponseDataRate) = (null, null);
        options.Listen(endPoint, static listener => listener.Protocols = HttpProtocols.Http1);
        var server = new KestrelServer(Options.Create(options), new MemoryHttpServer(network), NullLoggerFactory.Instance);
        await server.StartAsync(application, CancellationToken.None);
        return server;
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new Listener(network.Listen(endpoint)));

    private sealed class Listener(ITcpListener sockets) : IConnectionListener
    {
        public EndPoint EndPoint => sockets.LocalEndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                return new Connection(await sockets.AcceptAsync(cancellationToken));
            }
            catch (ChannelClosedException)
            {
                return null;
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            sockets.Dispose();
            return default;
        }
    }

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe
    {
        private readonly ITcpSocket _socket;
        private readonly Pipe _requests = new();
        private readonly CancellationTokenSource _closed = new();
        private readonly Task _receiving;

        public Connection(ITcpSocket socket)
        {
            (_socket, LocalEndPoint, RemoteEndPoint) = (socket, socket.LocalEndPoint, socket.RemoteEndPoint);
            (Transport, ConnectionClosed) = (this, _closed.Token);
            Stream stream = socket.OpenStream();
            Output = PipeWriter.Create(stream);
            _receiving = ReceiveAsync(stream);
        }

        public PipeReader Input => _requests.Reader;

        public PipeWriter Output { get; }

        public override void Abort(ConnectionAbortedException abortReason) => _socket.Abort();

        public override async ValueTask DisposeAsync()
        {
            _socket.Dispose();
            await Input.CompleteAsync();
            await _receiving;
            _closed.Dispose();
            await base.DisposeAsync();
        }

        /// <summary>Reads continuously, so that a blocking query notices when its client disconnects.</summary>
        private async Task ReceiveAsync(Stream stream)
        {
            Task copying = stream.CopyToAsync(_requests.Writer);
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _requests.Writer.CompleteAsync(copying.Exception?.InnerException);
            await _closed.CancelAsync();
        }
    }
}
