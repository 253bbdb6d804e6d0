namespace Consul.Fast.Storage.Records;

/// <summary>Field options that cannot be inferred from the declaration.</summary>
/// <param name="name">The field's name in Consul, if different.</param>
/// <remarks>
/// JSON lists fields in declaration order, with base class fields last. Durations are nanoseconds in a <c>long</c> whose name ends in
/// <c>Ns</c>; request bodies may also give them as strings.
/// </remarks>
[AttributeUsage(AttributeTargets.Property)]
public sealed class FieldAttribute(string? name = null) : Attribute
{
    public string? Name => name;

    /// <summary>Encodes an empty list as nil in msgpack, as Consul does for lists that it builds by appending.</summary>
    public bool EmptyAsNil { get; set; }

    /// <summary>Omits the field from msgpack when it is empty, zero or false.</summary>
    public bool OmitEmptyInMsgPack { get; set; }

    /// <summary>The string has the same value in many messages, so decoding msgpack reuses a recent string object.</summary>
    public bool Recurs { get; set; }

    /// <summary>Omits the field from JSON when it is empty, zero or false.</summary>
    public bool OmitEmpty { get; set; }

    /// <summary>Like <c>OmitEmpty</c>, but only in responses that list an agent's local services.</summary>
    public bool OmitEmptyInApi { get; set; }

    /// <summary>Writes the field's name in lowercase in the JSON form of newer Consul versions.</summary>
    public bool LowercaseInNewerJson { get; set; }

    /// <summary>Writes a null list as an empty list in JSON, except in transactions and files.</summary>
    public bool NullAsEmpty { get; set; }

    /// <summary>Writes the duration as a JSON string such as <c>10s</c>.</summary>
    public bool DurationText { get; set; }

    /// <summary>The property is never serialized.</summary>
    public bool Internal { get; set; }

    /// <summary>The field is accepted as input but is neither replicated nor returned.</summary>
    public bool InputOnly { get; set; }

    public bool NotInJson { get; set; }

    /// <summary>Hides the field from filter expressions. Indexes, free-form maps and bytes are always hidden.</summary>
    public bool NotInFilter { get; set; }

    /// <summary>Ignores the field in comparisons. CreateIndex and ModifyIndex are always ignored.</summary>
    public bool NotCompared { get; set; }

    /// <summary>
    /// The state level that a command needs if this field is set. Such a field is omitted from msgpack when it is empty, so records that do
    /// not use it keep their bytes.
    /// </summary>
    public int Level { get; set; }

    /// <summary>A plural noun that names a field with a <see cref="Level"/> in error messages.</summary>
    public string? Feature { get; set; }

    /// <summary>The field only describes its record. If the cluster cannot reach its level, the write succeeds without it.</summary>
    public bool Describes { get; set; }

    /// <summary>The value of a config entry's <c>long</c> field that is missing from its text or msgpack. An explicit 0 stays 0.</summary>
    public int Default { get; set; }

    /// <summary>The protobuf field number. Fields without a number are not encoded in protobuf.</summary>
    public int Number { get; set; }

    /// <summary>The Go type name used in error messages, for a string that has a named type in Consul.</summary>
    public string? GoType { get; set; }

    /// <summary>Alternative names accepted in JSON bodies. The field's own name takes precedence, then the aliases in order.</summary>
    public string[]? Aliases { get; set; }

    /// <summary>The key in config files, if it is not the name in snake case.</summary>
    public string? FileKey { get; set; }

    /// <summary>Config files may use the field's name as well as its key.</summary>
    public bool NameInFiles { get; set; }

    /// <summary>Config files cannot set the field. Implied by <c>NotInJson</c>.</summary>
    public bool NotInFiles { get; set; }
}
