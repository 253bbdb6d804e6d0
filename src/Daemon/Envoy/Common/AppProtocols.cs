namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Classifies the protocols of services. Unknown protocols are proxied as TCP.</summary>
internal static class AppProtocols
{
    public const string Http = "http";
    public const string Http2 = "http2";
    public const string Grpc = "grpc";

    public static bool IsHttp(string protocol) => protocol is Http or Http2 or Grpc;

    public static bool IsHttp2(string protocol) => protocol is Http2 or Grpc;
}
