using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates the codec methods for a read RPC's reply, in which the query metadata and the struct's fields share one sorted map.
/// </summary>
internal static class ReplyCode
{
    /// <summary>The query metadata keys, in the same order as in <c>QueryMetaFields</c>.</summary>
    private static readonly string[] s_metadata = ["Backend", "ConsistencyLevel", "Index", "KnownLeader", "LastContact", "NotModified"];

    public static void Add(CodeText code, StructModel model, FieldModel[] sorted)
    {
        string reply = $"global::Consul.Fast.Net.Rpc.RpcResult<{model.Name}>";
        code.Line().Open($"public static void WriteReply(MsgPackWriter writer, {reply} reply)");
        code.Line($"{model.Name} value = reply.Value;");
        code.Line("int _extra = global::Consul.Fast.Net.Rpc.QueryMetaFields.Extra(reply.Meta);");
        code.Line($"writer.WriteMapHeader({sorted.Length + s_metadata.Length} + _extra{CodecCode.Omitted(sorted)});");
        int written = 0;
        foreach (FieldModel field in sorted)
        {
            int before = s_metadata.Count(key => string.CompareOrdinal(key, field.Key) < 0);
            AddMetadata(code, written, before);
            CodecCode.AddField(code, field);
            written = before;
        }

        AddMetadata(code, written, s_metadata.Length);
        code.Close().Line();
        code.Open($"public static {reply} ReadReply(ref MsgPackReader reader)");
        code.Line("var _meta = default(global::Consul.Fast.Net.Rpc.QueryMetaReader);");
        CodecCode.AddFields(code, sorted, "if (!_meta.TryRead(ref reader, _key)) reader.Skip();");
        CodecCode.AddCreation(code, model, $"{model.Name} _value =");
        code.Line($"return {reply}.Ok(_value, _meta.Meta);").Close();
    }

    private static void AddMetadata(CodeText code, int from, int to)
    {
        if (from < to) code.Line($"global::Consul.Fast.Net.Rpc.QueryMetaFields.Write(writer, reply.Meta, {from}, {to});");
    }
}
