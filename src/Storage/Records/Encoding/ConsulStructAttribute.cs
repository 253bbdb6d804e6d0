namespace Consul.Fast.Storage.Records;

/// <summary>
/// Marks the single declaration of a Consul struct. The source generator emits its msgpack codec, a <c>…Codec</c> class in the same
/// namespace, unless one exists. If fields are numbered, it also emits a <c>…Protobuf</c> class. A static <c>None</c> field is the shared
/// zero value; decoding an empty struct returns that instance.
/// </summary>
/// <param name="goName">The struct's name in Consul, if different.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
public sealed class ConsulStructAttribute(string? goName = null) : Attribute
{
    public string? GoName => goName;

    /// <summary>Ignores unknown fields in JSON bodies instead of rejecting them.</summary>
    public bool Lenient { get; set; }

    /// <summary>
    /// The struct is the reply to a read RPC: its codec also has <c>WriteReply</c> and <c>ReadReply</c>, which include the query metadata
    /// fields.
    /// </summary>
    public bool IsReply { get; set; }

    /// <summary>The protobuf field number of the message that holds CreateIndex and ModifyIndex.</summary>
    public int RaftIndex { get; set; }

    /// <summary>The protobuf field number of the enterprise metadata, which is always written and always empty.</summary>
    public int EnterpriseMeta { get; set; }
}
