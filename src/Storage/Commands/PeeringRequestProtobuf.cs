using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Encodes and decodes the bodies of the peering commands, which are protobuf messages, unlike those of other commands.</summary>
internal static class PeeringRequestProtobuf
{
    private const string DefaultPartition = "default";

    public static void Write(ProtobufWriter writer, PeeringWriteRequest request)
    {
        ProtobufParts.Write(writer, 1, request.Peering, ClusterPeeringProtobuf.Write);
        ProtobufParts.Write<PeeringSecretsRequest>(writer, 2, request.Secrets, Write);
    }

    public static void Write(ProtobufWriter writer, PeeringDeleteRequest request) => WriteName(writer, request.Name);

    public static void Write(ProtobufWriter writer, PeeringTerminateRequest request) => writer.WriteText(1, request.Id);

    public static void Write(ProtobufWriter writer, TrustBundleWriteRequest request) =>
        ProtobufParts.Write(writer, 1, request.Bundle, PeeringTrustBundleProtobuf.Write);

    public static void Write(ProtobufWriter writer, TrustBundleDeleteRequest request) => WriteName(writer, request.Name);

    public static void Write(ProtobufWriter writer, PeeringSecretsRequest request)
    {
        writer.WriteText(1, request.PeeringId);
        (string, string) secrets = request.Step is PeeringSecretsStep.Generate or PeeringSecretsStep.Exchange
            ? (request.EstablishmentSecret, request.StreamSecret) : (request.StreamSecret, "");
        if (request.Step != PeeringSecretsStep.None) ProtobufParts.Write(writer, (int)request.Step, secrets, ProtobufParts.WriteTwoTexts);
    }

    public static PeeringWriteRequest ReadWrite(ref ProtobufReader reader)
    {
        var peering = new ClusterPeering();
        PeeringSecretsRequest? secrets = null;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) peering = ProtobufParts.Read(ref reader, ClusterPeeringProtobuf.Read);
            else if (number == 2) secrets = ProtobufParts.Read(ref reader, ReadSecrets);
            else reader.Skip();
        }

        return new PeeringWriteRequest(peering, secrets);
    }

    public static PeeringDeleteRequest ReadDelete(ref ProtobufReader reader) => new(ReadFirstText(ref reader));

    public static PeeringTerminateRequest ReadTerminate(ref ProtobufReader reader) => new(ReadFirstText(ref reader));

    public static TrustBundleWriteRequest ReadBundleWrite(ref ProtobufReader reader)
    {
        var bundle = new PeeringTrustBundle();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) bundle = ProtobufParts.Read(ref reader, PeeringTrustBundleProtobuf.Read);
            else reader.Skip();
        }

        return new TrustBundleWriteRequest(bundle);
    }

    public static TrustBundleDeleteRequest ReadBundleDelete(ref ProtobufReader reader) => new(ReadFirstText(ref reader));

    public static PeeringSecretsRequest ReadSecrets(ref ProtobufReader reader)
    {
        string id = "";
        PeeringSecretsStep step = PeeringSecretsStep.None;
        (string First, string Second) secrets = ("", "");
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) id = reader.ReadText();
            else if (!Enum.IsDefined((PeeringSecretsStep)number)) reader.Skip();
            else (step, secrets) = ((PeeringSecretsStep)number, ProtobufParts.Read(ref reader, ProtobufParts.ReadTwoTexts));
        }

        return step switch
        {
            PeeringSecretsStep.Generate => PeeringSecretsRequest.Generate(id, secrets.First),
            PeeringSecretsStep.Exchange => PeeringSecretsRequest.Exchange(id, secrets.First, secrets.Second),
            _ => new PeeringSecretsRequest(id, step, EstablishmentSecret: "", secrets.First),
        };
    }

    private static void WriteName(ProtobufWriter writer, string name) => ProtobufParts.WriteTwoTexts(writer, (name, DefaultPartition));

    private static string ReadFirstText(ref ProtobufReader reader) => ProtobufParts.ReadTwoTexts(ref reader).First;
}
