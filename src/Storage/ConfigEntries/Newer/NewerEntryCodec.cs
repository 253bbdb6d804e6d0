using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The part of <see cref="ConfigEntryCodec"/> for the kinds in <see cref="ConfigEntryKinds.Newer"/>.</summary>
internal static class NewerEntryCodec
{
    public static void Write(MsgPackWriter writer, IConfigEntry entry)
    {
        LevelBuffer.Require(writer, new StateFeature(1, $"{entry.EntryKind} config entries"));
        switch (entry)
        {
            case ApiGatewayConfigEntry typed:
                ApiGatewayConfigEntryCodec.Write(writer, typed);
                break;
            case HttpRouteConfigEntry typed:
                HttpRouteConfigEntryCodec.Write(writer, typed);
                break;
            case TcpRouteConfigEntry typed:
                TcpRouteConfigEntryCodec.Write(writer, typed);
                break;
            case InlineCertificateConfigEntry typed:
                InlineCertificateConfigEntryCodec.Write(writer, typed);
                break;
            case FileSystemCertificateConfigEntry typed:
                FileSystemCertificateConfigEntryCodec.Write(writer, typed);
                break;
            case JwtProviderConfigEntry typed:
                JwtProviderConfigEntryCodec.Write(writer, typed);
                break;
            case ExportedServicesConfigEntry typed:
                ExportedServicesConfigEntryCodec.Write(writer, typed);
                break;
            default:
                throw new ArgumentException($"There is no kind of configuration entry for {entry.GetType().Name}.", nameof(entry));
        }
    }

    /// <returns>The entry; null only if the reader has failed.</returns>
    public static IConfigEntry? Read(ref MsgPackReader reader, string kind)
    {
        switch (kind)
        {
            case ConfigEntryKinds.ApiGateway:
                return ApiGatewayConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.HttpRoute:
                return HttpRouteConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.TcpRoute:
                return TcpRouteConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.InlineCertificate:
                return InlineCertificateConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.FileSystemCertificate:
                return FileSystemCertificateConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.JwtProvider:
                return JwtProviderConfigEntryCodec.Read(ref reader);
            case ConfigEntryKinds.ExportedServices:
                return ExportedServicesConfigEntryCodec.Read(ref reader);
            default:
                reader.Fail();
                return null;
        }
    }
}
