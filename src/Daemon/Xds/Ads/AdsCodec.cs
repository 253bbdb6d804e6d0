using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>Reads and writes the messages of <c>envoy.service.discovery.v3</c>. Fields that are not needed are skipped.</summary>
internal static class AdsCodec
{
    public static DiscoveryRequest ReadDiscoveryRequest(ref ProtobufReader reader)
    {
        var request = new DiscoveryRequest();
        while (reader.ReadTag() is > 0 and int field)
        {
            switch (field)
            {
                case 1: request.Version = reader.ReadText(); break;
                case 2: request.Node = ReadNode(ref reader); break;
                case 3: request.Names.Add(reader.ReadText()); break;
                case 4: request.TypeUrl = reader.ReadText(); break;
                case 5: request.Nonce = reader.ReadText(); break;
                case 6: request.Error = ReadStatusMessage(ref reader); break;
                default: reader.Skip(); break;
            }
        }

        return request;
    }

    public static DeltaRequest ReadDeltaRequest(ref ProtobufReader reader)
    {
        var request = new DeltaRequest();
        while (reader.ReadTag() is > 0 and int field)
        {
            switch (field)
            {
                case 1: request.Node = ReadNode(ref reader); break;
                case 2: request.TypeUrl = reader.ReadText(); break;
                case 3: request.Subscribe.Add(reader.ReadText()); break;
                case 4: request.Unsubscribe.Add(reader.ReadText()); break;
                case 5: request.InitialVersions.Add(ReadVersionEntry(ref reader)); break;
                case 6: request.Nonce = reader.ReadText(); break;
                case 7: request.Error = ReadStatusMessage(ref reader); break;
                default: reader.Skip(); break;
            }
        }

        return request;
    }

    public static void Write(ProtobufWriter writer, DiscoveryResponse response)
    {
        writer.WriteText(1, response.Version);
        foreach (XdsResource resource in response.Resources) WriteAny(writer, 2, response.Type, resource);
        writer.WriteText(4, response.Type.Url);
        writer.WriteText(5, response.Nonce);
    }

    public static void Write(ProtobufWriter writer, DeltaResponse response)
    {
        foreach (XdsResource resource in response.Resources)
        {
            int start = writer.Begin(2);
            writer.WriteText(1, resource.Version);
            WriteAny(writer, 2, response.Type, resource);
            writer.WriteText(3, resource.Name);
            writer.End(start);
        }

        writer.WriteText(4, response.Type.Url);
        writer.WriteText(5, response.Nonce);
        foreach (string name in response.Removed) writer.WriteItem(6, name);
    }

    private static void WriteAny(ProtobufWriter writer, int field, ResourceType type, XdsResource resource)
    {
        int start = writer.Begin(field);
        writer.WriteText(1, type.Url);
        writer.WriteBytes(2, resource.Encoded);
        writer.End(start);
    }

    private static AdsNode ReadNode(ref ProtobufReader reader)
    {
        (string id, string userAgent, string token, string nodeName) = ("", "", "", "");
        Version? version = null;
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and int field)
        {
            switch (field)
            {
                case 1: id = reader.ReadText(); break;
                case 3: (token, nodeName) = ReadMetadata(ref reader); break;
                case 6: userAgent = reader.ReadText(); break;
                case 8: version = ReadBuildVersion(ref reader); break;
                default: reader.Skip(); break;
            }
        }

        reader.Leave(outer);
        return new AdsNode(id, userAgent == "envoy" ? version : null, token, nodeName);
    }

    /// <summary>Finds the token and the node name among the entries of a <c>google.protobuf.Struct</c>.</summary>
    private static (string Token, string NodeName) ReadMetadata(ref ProtobufReader reader)
    {
        const int StringValue = 3;
        (string token, string nodeName) = ("", "");
        int outer = reader.Enter();
        while (Seek(ref reader, 1))
        {
            ReadOnlySpan<byte> key = default;
            string value = "";
            int entries = reader.Enter();
            while (reader.ReadTag() is > 0 and int field)
            {
                if (field == 1) key = reader.ReadBytes();
                else if (field == 2) value = ReadMember(ref reader, StringValue);
                else reader.Skip();
            }

            reader.Leave(entries);
            if (key.SequenceEqual("x-consul-token"u8)) token = value;
            else if (key.SequenceEqual("node_name"u8)) nodeName = value;
        }

        reader.Leave(outer);
        return (token, nodeName);
    }

    private static Version? ReadBuildVersion(ref ProtobufReader reader)
    {
        Version? version = null;
        Span<int> parts = [0, 0, 0];
        int outer = reader.Enter();
        while (Seek(ref reader, 1))
        {
            int build = reader.Enter();
            while (reader.ReadTag() is > 0 and int field)
            {
                if (field <= parts.Length) parts[field - 1] = (int)Math.Min(reader.ReadUInt64(), int.MaxValue);
                else reader.Skip();
            }

            reader.Leave(build);
            version = new Version(parts[0], parts[1], parts[2]);
        }

        reader.Leave(outer);
        return version;
    }

    private static KeyValuePair<string, string> ReadVersionEntry(ref ProtobufReader reader)
    {
        (string name, string version) = ("", "");
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and int field)
        {
            if (field == 1) name = reader.ReadText();
            else if (field == 2) version = reader.ReadText();
            else reader.Skip();
        }

        reader.Leave(outer);
        return new(name, version);
    }

    private static string ReadStatusMessage(ref ProtobufReader reader) => ReadMember(ref reader, 2);

    /// <summary>Reads a nested message, and returns one of its string fields.</summary>
    private static string ReadMember(ref ProtobufReader reader, int member)
    {
        string text = "";
        int outer = reader.Enter();
        while (Seek(ref reader, member)) text = reader.ReadText();
        reader.Leave(outer);
        return text;
    }

    /// <summary>Skips to the next occurrence of a field in the current message.</summary>
    private static bool Seek(ref ProtobufReader reader, int wanted)
    {
        while (reader.ReadTag() is > 0 and int field)
        {
            if (field == wanted) return true;
            reader.Skip();
        }

        return false;
    }
}
