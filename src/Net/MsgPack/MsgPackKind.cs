namespace Consul.Fast.Net.MsgPack;

/// <summary>The kind of the next object, for decoding data without a known schema.</summary>
public enum MsgPackKind
{
    /// <summary>The end of the input or an unused code.</summary>
    None,
    Nil,
    Bool,

    /// <summary>Fixints and the signed encodings.</summary>
    SignedInteger,
    UnsignedInteger,
    Float,

    /// <summary>A string or bytes in the old format, which does not distinguish them.</summary>
    Raw,

    /// <summary>A byte string in the new format.</summary>
    Bin,
    Array,
    Map,

    /// <summary>An extension value in the new format.</summary>
    Extension,
}
