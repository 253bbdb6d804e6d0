using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Classifies the protocols of services. Unknown protocols are proxied as TCP.</summary>
internal static class AppProtocols
{
    public const string Http = "http";
    public const string Http2 = "http2";
    public const string Grpc = "grpc";

    /// <summary>Returns the protocol in the central configuration of another service.</summary>
    public static string Read(ProxyContext proxy, string service, ServiceConfigResponse settings) =>
        new OpaqueConfig(settings.ProxyConfig, proxy.Warn, $"{service}.Config").Text("protocol").ToLowerInvariant();

    public static bool IsHttp(string protocol) => protocol is Http or Http2 or Grpc;

    public static bool IsHttp2(string protocol) => protocol is Http2 or Grpc;
}
