using System.Text.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Json;

/// <summary>The part of <see cref="ConfigEntryJson"/> for the kinds in <see cref="ConfigEntryKinds.Newer"/>.</summary>
internal static class NewerEntryJson
{
    public static void Write(Utf8JsonWriter writer, IConfigEntry entry)
    {
        switch (entry)
        {
            case ApiGatewayConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case HttpRouteConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case TcpRouteConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case InlineCertificateConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case FileSystemCertificateConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case JwtProviderConfigEntry typed:
                RecordJson.Write(writer, typed);
                break;
            case ExportedServicesConfigEntry typed:
                // Consul stores this kind of entry without the field.
                RecordJson.Write(writer, typed with { Kind = ConfigEntryKinds.ExportedServices });
                break;
            default:
                throw new ArgumentException($"There is no kind of configuration entry for {entry.GetType().Name}.", nameof(entry));
        }
    }
}
