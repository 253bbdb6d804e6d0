using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// Encodes a request as a byte string that holds two objects: the entry's kind, which tells the decoder what type to expect, then the
/// request. A proxy-defaults entry is wrapped in another byte string.
/// </summary>
public static class ConfigEntryRequestCodec
{
    public static void Write(MsgPackWriter writer, ConfigEntryRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (request.Op == ConfigEntryRequest.DeleteCas) LevelBuffer.Require(writer, new StateFeature(1, "conditional deletes"));
        if (request.Op == ConfigEntryRequest.UpsertWithStatusCas) LevelBuffer.Require(writer, ConfigEntryStatus.Feature);
        if (request.WriteId is not null) LevelBuffer.Require(writer, WriteId.Feature);
        LevelBuffer.WriteWrapped(writer, inner =>
        {
            inner.WriteString(request.Entry.EntryKind);
            inner.WriteMapHeader(request.WriteId is null ? 4 : 5);
            inner.WriteKey("Datacenter"u8);
            inner.WriteString(request.Datacenter);
            inner.WriteKey("Entry"u8);
            ConfigEntryCodec.Write(inner, request.Entry);
            inner.WriteKey("Op"u8);
            inner.WriteString(request.Op);
            inner.WriteKey("Token"u8);
            inner.WriteString(request.Token);
            if (request.WriteId is null) return;
            inner.WriteKey("WriteID"u8);
            WriteIdCodec.Write(inner, request.WriteId);
        });
    }

    /// <returns>The request; null only if the reader has failed, e.g. because the kind is unknown or the entry is missing.</returns>
    public static ConfigEntryRequest? Read(ref MsgPackReader reader)
    {
        var inner = new MsgPackReader(reader.ReadBytesInPlace(out _));
        string kind = inner.ReadString();
        string datacenter = "", op = "", token = "";
        IConfigEntry? entry = null;
        WriteId? id = null;
        int count = inner.ReadMapHeader();
        for (int i = 0; i < count && !inner.Failed; i++)
        {
            ReadOnlySpan<byte> key = inner.ReadKey();
            if (key.SequenceEqual("Datacenter"u8)) datacenter = inner.ReadString();
            else if (key.SequenceEqual("Entry"u8)) entry = ConfigEntryCodec.Read(ref inner, kind);
            else if (key.SequenceEqual("Op"u8)) op = inner.ReadString();
            else if (key.SequenceEqual("Token"u8)) token = inner.ReadString();
            else if (key.SequenceEqual("WriteID"u8)) id = inner.TryReadNil() ? null : WriteIdCodec.Read(ref inner);
            else inner.Skip();
        }

        if (!inner.Failed && entry is not null)
            return new ConfigEntryRequest { Datacenter = datacenter, Op = op, Entry = entry, Token = token, WriteId = id };
        reader.Fail();
        return null;
    }
}
