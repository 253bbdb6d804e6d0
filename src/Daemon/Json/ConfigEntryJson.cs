using System.Text.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Json;

/// <summary>Encodes config entries of any kind in the HTTP API's format.</summary>
internal static class ConfigEntryJson
{
    public static void Write(Utf8JsonWriter writer, IConfigEntry entry)
    {
        switch (entry)
        {
            case ServiceConfigEntry service:
                RecordJson.Write(writer, service);
                break;
            case ProxyConfigEntry proxies:
                RecordJson.Write(writer, proxies);
                break;
            case ServiceRouterConfigEntry router:
                RecordJson.Write(writer, router);
                break;
            case ServiceSplitterConfigEntry splitter:
                RecordJson.Write(writer, splitter);
                break;
            case ServiceResolverConfigEntry resolver:
                RecordJson.Write(writer, resolver);
                break;
            case IngressGatewayConfigEntry ingress:
                RecordJson.Write(writer, ingress);
                break;
            case TerminatingGatewayConfigEntry terminating:
                RecordJson.Write(writer, terminating);
                break;
            case ServiceIntentionsConfigEntry intentions:
                RecordJson.Write(writer, intentions);
                break;
            case MeshConfigEntry mesh:
                RecordJson.Write(writer, new MeshEntry { Entry = mesh });
                break;
            default:
                NewerEntryJson.Write(writer, entry);
                break;
        }
    }
}
