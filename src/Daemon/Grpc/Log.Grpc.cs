using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Grpc;

internal static partial class GrpcLog
{
    [LoggerMessage(5473, LogLevel.Error, "gRPC conn opened but gRPC RPC is disabled, closing: conn=from={Peer}")]
    public static partial void Disabled(ILogger logger, EndPoint peer);

    [LoggerMessage(5474, LogLevel.Warning, "closed a gRPC connection that does not speak HTTP/2: conn=from={Peer}")]
    public static partial void NoHttp2(ILogger logger, EndPoint peer);

    [LoggerMessage(5476, LogLevel.Warning, "closed a gRPC connection after an HTTP/2 protocol error: conn=from={Peer} error={Error}")]
    public static partial void BadPeer(ILogger logger, EndPoint peer, string error);

    [LoggerMessage(5475, LogLevel.Error, "a gRPC call failed")]
    public static partial void Failed(ILogger logger, Exception ex);

    [LoggerMessage(EventId = 5478, Message = "a gRPC listener stays closed: key={Key} error={Error}")]
    public static partial void Closed(ILogger logger, LogLevel level, string key, string error);

    [LoggerMessage(9110, LogLevel.Information, "Started gRPC server: address={Address} network={Network}")]
    public static partial void Started(ILogger logger, ListenAddress address, string network);

    [LoggerMessage(9111, LogLevel.Warning, "Replacing socket: path={Path}")]
    public static partial void ReplacedSocket(ILogger logger, string path);

    [LoggerMessage(9112, LogLevel.Warning,
        "the gRPC port requires client certificates, which the bootstrap from \"connect envoy\" does not contain; "
        + "for Envoy, set tls.grpc.verify_incoming = false: port={Port}")]
    public static partial void NeedsClientCertificates(ILogger logger, int port);

    [LoggerMessage(9113, LogLevel.Warning,
        "any host that reaches this gRPC listener can get the certificate and private key of every mesh service; enable ACLs with "
        + "default_policy = \"deny\", use TLS with tls.grpc.verify_incoming, or bind the listener to loopback: "
        + "key={Key} address={Address}")]
    public static partial void ExposesKeys(ILogger logger, string key, ListenAddress address);
}
