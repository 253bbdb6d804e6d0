using System.Net.Sockets;
using System.Security.Authentication;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Sends the calls of consul-dataplane, in its order and on one TLS connection, and relays the xDS stream of a
/// <see cref="SimulatedProxy"/>. Dataplane N has the service <c>app-N</c> and the proxy <c>proxy-N</c>.
/// </summary>
internal sealed class SimulatedDataplane(int number, DataplaneSettings settings)
{
    private const string Package = "/hashicorp.consul.", AuthMethod = "pods";
    private const int PodsPerNode = 100, BootstrapFeature = 3;

    private static readonly TimeSpan s_afterLogin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_backoffMin = TimeSpan.FromSeconds(0.5);

    /// <summary>The real program keeps retrying at this interval. The simulation reports its error instead.</summary>
    private static readonly TimeSpan s_backoffMax = TimeSpan.FromSeconds(60);

    private readonly TaskCompletionSource _bootstrapped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IReadOnlyList<string> _servers = settings.Servers;
    private TimeSpan _backoff = s_backoffMin;
    private string _token = "";

    public SimulatedProxy Proxy => field ??= new SimulatedProxy(ProxyId, NodeName);

    public Task Bootstrapped => _bootstrapped.Task;

    /// <summary>How often the dataplane has left a server, or failed to connect to one.</summary>
    public int Switches { get; private set; }

    private string ProxyId => $"proxy-{number}";

    private string NodeName => $"worker-{number / PodsPerNode}";

    /// <summary>Runs until it is stopped and has logged out. Throws on an error that no lost or full server explains.</summary>
    /// <param name="proxyStart">Delays the first xDS stream.</param>
    public async Task RunAsync(Task proxyStart, CancellationToken stop)
    {
        for (string server = _servers[number % _servers.Count]; ; Switches++)
        {
            try
            {
                using GrpcConnection connection = await GrpcConnection.OpenAsync(server, settings.Port, [], settings.CreateTlsOptions());
                await ServeAsync(connection, proxyStart, stop);
                return;
            }
            catch (Exception ex) when (ex is (IOException or SocketException or AuthenticationException) && _backoff < s_backoffMax)
            {
                await Task.Delay(_backoff * (0.5 + Random.Shared.NextDouble()), CancellationToken.None);
                _backoff *= 1.5;
                string[] others = [.. _servers.Except([server])];
                if (others.Length > 0) server = others[Random.Shared.Next(others.Length)];
            }
        }
    }

    /// <returns>An <see cref="IOException"/> if consul-dataplane would switch servers.</returns>
    private static Exception CreateError(string method, GrpcStatus status) =>
        status.Code is GrpcCode.Unavailable or GrpcCode.ResourceExhausted
            ? new IOException($"{method}: {status}") : new InvalidOperationException($"{method}: {status}");

    private static T Decode<T>(ReadOnlySpan<byte> message, ProtobufParts.PartReader<T> read)
    {
        var reader = new ProtobufReader(message);
        T value = read(ref reader);
        return reader.Failed ? throw new InvalidDataException($"A {typeof(T).Name} is malformed.") : value;
    }

    private async Task ServeAsync(GrpcConnection connection, Task proxyStart, CancellationToken stop)
    {
        if (_token.Length == 0) await LoginAsync(connection);
        byte[] reply = await CallAsync(connection, "dataplane.DataplaneService/GetSupportedDataplaneFeatures");
        if (Decode(reply, DataplaneFeaturesProtobuf.Read).Features?.Contains(new DataplaneFeature(BootstrapFeature, true)) != true)
            throw new InvalidOperationException("The server does not offer Envoy's bootstrap parameters.");
        _backoff = s_backoffMin;

        Task<GrpcStatus> watch = connection.CallAsync(
            Package + "serverdiscovery.ServerDiscoveryService/WatchServers", _token, GrpcFrame.Wrap([]), isLast: true, UpdateServers, stop);
        if (!Bootstrapped.IsCompleted)
        {
            await CallAsync(connection, "dataplane.DataplaneService/GetEnvoyBootstrapParams", (2, NodeName), (3, ProxyId), (6, ProxyId));
            _bootstrapped.SetResult();
        }

        await proxyStart;
        Task<GrpcStatus> xds = Proxy.FollowAsync(connection, _token, stop);
        Task<GrpcStatus> ended = await Task.WhenAny(xds, watch);
        if (!stop.IsCancellationRequested) throw CreateError(ended == xds ? "xDS" : "WatchServers", await ended);
        await Task.WhenAll(xds, watch);
        await CallAsync(connection, "acl.ACLService/Logout", (1, _token));
    }

    private async Task LoginAsync(GrpcConnection connection)
    {
        string bearerToken = settings.CreateBearerToken($"app-{number}");
        byte[] reply = await CallAsync(connection, "acl.ACLService/Login", (1, AuthMethod), (2, bearerToken));
        _token = Decode(reply, GrpcLoginResponseProtobuf.Read).Token!.SecretId;
        await Task.Delay(s_afterLogin);
    }

    private byte[] UpdateServers(ReadOnlySpan<byte> message)
    {
        if (Decode(message, WatchServersResponseProtobuf.Read).Servers is { Count: > 0 } servers)
            _servers = [.. servers.Select(static server => server.Address)];
        return [];
    }

    /// <summary>Sends one request, whose fields are all strings, and returns the reply.</summary>
    private async Task<byte[]> CallAsync(GrpcConnection connection, string method, params (int Number, string Text)[] fields)
    {
        var writer = new ProtobufWriter();
        foreach ((int field, string text) in fields) writer.WriteText(field, text);
        byte[] reply = [];
        GrpcStatus status = await connection.CallAsync(Package + method, _token, GrpcFrame.Wrap(writer.Written), isLast: true, message =>
        {
            reply = message.ToArray();
            return [];
        });
        return status.Code == GrpcCode.Ok ? reply : throw CreateError(method, status);
    }
}
