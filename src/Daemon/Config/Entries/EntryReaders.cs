using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Generated decoders for each config entry kind.</summary>
[EntryReaders(
    typeof(ServiceConfigEntry), typeof(ProxyConfigEntry), typeof(ServiceRouterConfigEntry), typeof(ServiceSplitterConfigEntry),
    typeof(ServiceResolverConfigEntry), typeof(IngressGatewayConfigEntry), typeof(TerminatingGatewayConfigEntry),
    typeof(ServiceIntentionsConfigEntry), typeof(MeshConfigEntry), typeof(ApiGatewayConfigEntry), typeof(HttpRouteConfigEntry),
    typeof(TcpRouteConfigEntry), typeof(InlineCertificateConfigEntry), typeof(FileSystemCertificateConfigEntry),
    typeof(JwtProviderConfigEntry), typeof(ExportedServicesConfigEntry))]
internal static partial class EntryReaders;
