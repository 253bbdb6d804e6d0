namespace Consul.Fast.Storage.Generator.Model;

/// <summary>How a field's value is encoded and decoded.</summary>
internal enum Shape
{
    Text,
    Flag,
    Int32,
    Int64,
    UInt64,
    Float,
    Single,
    Bytes,
    Byte,

    /// <summary>An enum, encoded as an integer.</summary>
    Enum,

    /// <summary>A <c>TimeSpan</c>, in nanoseconds.</summary>
    Duration,

    /// <summary>A string stored as raw bytes.</summary>
    Memory,
    List,
    Map,

    /// <summary>Encoded by the codec class named after the type, in the same namespace.</summary>
    Struct,
}

/// <param name="Name">The fully qualified name, including any nullable annotation.</param>
/// <param name="Default">The expression used for a missing value.</param>
/// <param name="HasZero">The default is a shared instance, which identifies an unset value.</param>
/// <param name="IsMarked">The type is a struct with generated code; other types have handwritten code.</param>
/// <param name="IsCounted">The type has a <c>Count</c> property.</param>
/// <param name="Standin">The value that filter expressions see in place of null.</param>
/// <param name="GoName">The type name used in error messages.</param>
/// <param name="Item">The element type of a list or map.</param>
internal sealed record TypeModel(
    Shape Shape, string Name, bool IsNullable, bool IsValueType, string Default, bool HasZero, bool IsMarked, bool IsCounted,
    string Standin, string GoName, TypeModel? Item)
{
    /// <summary>The name without its namespace.</summary>
    public string SimpleName => PlainName.Substring(PlainName.LastIndexOf('.') + 1);

    /// <summary>The name without its nullable annotation.</summary>
    public string PlainName => Name.TrimEnd('?');

    /// <summary>The name of the type's msgpack codec class.</summary>
    public string Codec => PlainName + "Codec";
}
