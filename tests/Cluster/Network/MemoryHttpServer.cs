using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Serves an HTTP API with Kestrel on the in-memory network.</summary>
/// <param name="open">Returns the stream of an accepted socket, or null to drop the connection.</param>
internal sealed class MemoryHttpServer(INetwork network, Func<ITcpSocket, Task<Stream?>> open) : IConnectionListenerFactory
{
    /// <summary>Kestrel's timeouts use the real clock, so they must never expire.</summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(365);

    /// <summary>Serves HTTP/1.1 without TLS.</summary>
    public static Task<KestrelServer> StartAsync<T>(INetwork network, IPEndPoint endPoint, IHttpApplication<T> application)
        where T : notnull => new MemoryHttpServer(network, static socket => Task.FromResult<Stream?>(socket.OpenStream()))
            .StartAsync(endPoint, application, HttpProtocols.Http1);

    public async Task<KestrelServer> StartAsync<T>(IPEndPoint endPoint, IHttpApplication<T> application, HttpProtocols protocols)
        where T : notnull
    {
        // Kestrel does not know whether the stream is encrypted.
        var options = new KestrelServerOptions { AllowAlternateSchemes = true, ResponseHeaderEncodingSelector = static _ => Encoding.UTF8 };
        (options.Limits.KeepAliveTimeout, options.Limits.RequestHeadersTimeout) = (NoTimeout, NoTimeout);
        (options.Limits.MinRequestBodyDataRate, options.Limits.MinResponseDataRate) = (null, null);
        options.Listen(endPoint, listener => listener.Protocols = protocols);
        var server = new KestrelServer(Options.Create(options), this, NullLoggerFactory.Instance);
        await server.StartAsync(application, CancellationToken.None);
        return server;
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new Listener(network.Listen(endpoint), open));

    private sealed class Listener(ITcpListener sockets, Func<ITcpSocket, Task<Stream?>> open) : IConnectionListener
    {
        public EndPoint EndPoint => sockets.LocalEndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                while (true)
                {
                    ITcpSocket socket = await sockets.AcceptAsync(cancellationToken);
                    if (await open(socket) is { } stream) return new Connection(socket, stream);
                    socket.Dispose();
                }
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

        public Connection(ITcpSocket socket, Stream stream)
        {
            (_socket, LocalEndPoint, RemoteEndPoint) = (socket, socket.LocalEndPoint, socket.RemoteEndPoint);
            (Transport, ConnectionClosed) = (this, _closed.Token);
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
