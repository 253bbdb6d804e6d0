namespace Consul.Fast.Storage.Generator.Model;

/// <summary>The boolean options of the <c>Field</c> attribute, under the same names.</summary>
[Flags]
internal enum FieldFlags
{
    None = 0,
    EmptyAsNil = 1,
    OmitEmpty = 2,
    OmitEmptyInApi = 4,
    NullAsEmpty = 8,
    DurationText = 16,
    InputOnly = 32,
    NotInJson = 64,
    NotInFilter = 128,
    NotCompared = 256,
    OmitEmptyInMsgPack = 512,
    Internal = 1024,
    NotInFiles = 2048,
    NameInFiles = 4096,
    Describes = 8192,
    LowercaseInNewerJson = 16384,
    Recurs = 32768,
}

/// <param name="GoType">The Go type name used in error messages, for named types.</param>
/// <param name="Aliases">Alternative names accepted in JSON bodies.</param>
/// <param name="Number">The protobuf field number; 0 if the field is not encoded in protobuf.</param>
/// <param name="FileKey">The key in configuration files; empty for the name in snake case.</param>
/// <param name="Level">The state level that the field needs when it is set.</param>
/// <param name="Feature">The name of a field with a level in error messages; empty to derive it from the key.</param>
/// <param name="Default">The value of an integer that is missing from msgpack or a config entry.</param>
internal sealed record FieldOptions(
    FieldFlags Flags, string GoType, EquatableList<string> Aliases, int Number, string FileKey, int Level, string Feature, int Default)
{
    public bool Has(FieldFlags flag) => (Flags & flag) != 0;
}
