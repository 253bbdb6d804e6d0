using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// Encodes and decodes config entries of any kind. The kind is encoded outside the entry, so the caller must supply it to decode.
/// </summary>
public static class ConfigEntryCodec
{
    public static void Write(MsgPackWriter writer, IConfigEntry entry)
    {
        switch (entry)
        {
            case ServiceConfigEntry service:
                ServiceConfigEntryCodec.Write(writer, service);
                break;
            case ProxyConfigEntry proxies:
                LevelBuffer.WriteWrapped(writer, inner => ProxyConfigEntryCodec.Write(inner, proxies));
                break;
            case ServiceRouterConfigEntry router:
                ServiceRouterConfigEntryCodec.Write(writer, router);
                break;
            case ServiceSplitterConfigEntry splitter:
                ServiceSplitterConfigEntryCodec.Write(writer, splitter);
                break;
            case ServiceResolverConfigEntry resolver:
                ServiceResolverConfigEntryCodec.Write(writer, resolver);
                break;
            case IngressGatewayConfigEntry ingress:
                IngressGatewayConfigEntryCodec.Write(writer, ingress);
                break;
            case TerminatingGatewayConfigEntry terminating:
                TerminatingGatewayConfigEntryCodec.Write(writer, terminating);
                break;
            case ServiceIntentionsConfigEntry intentions:
                ServiceIntentionsConfigEntryCodec.Write(writer, intentions);
                break;
            case MeshConfigEntry mesh:
                MeshConfigEntryCodec.Write(writer, mesh);
                break;
            default:
                NewerEntryCodec.Write(writer, entry);
                break;
        }
    }

    /// <returns>The entry; null only if the reader has failed.</returns>
    public static IConfigEntry? Read(ref MsgPackReader reader, string kind)
    {
        switch (kind)
        {
            case ConfigEntryKinds.ServiceDefaults:
                return ServiceConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.ProxyDefaults:
                var inner = new MsgPackReader(reader.ReadBytesInPlace(out _));
                ProxyConfigEntry proxies = ProxyConfigEntryCodec.Read(ref inner);
                if (inner.Failed) reader.Fail();
                return proxies;
            case ConfigEntryKinds.ServiceRouter:
                return ServiceRouterConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.ServiceSplitter:
                return ServiceSplitterConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.ServiceResolver:
                return ServiceResolverConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.IngressGateway:
                return IngressGatewayConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.TerminatingGateway:
                return TerminatingGatewayConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.ServiceIntentions:
                return ServiceIntentionsConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.Mesh:
                return MeshConfigEntryCodec.Read(ref reader);
            default:
                return NewerEntryCodec.Read(ref reader, kind);
        }
    }
}
