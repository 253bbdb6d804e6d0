using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates the code that encodes or decodes one msgpack value.</summary>
internal static class ValueCode
{
    /// <summary>Returns a statement that writes <paramref name="value"/>.</summary>
    /// <param name="local">A unique variable name for the unwrapped value of a nullable.</param>
    public static string Write(TypeModel type, string writer, string value, string local)
    {
        if (type is { IsNullable: true, IsValueType: true })
        {
            string write = Write(type with { IsNullable = false }, writer, local, local);
            return $"if ({value} is {{ }} {local}) {write} else {writer}.WriteNil();";
        }

        return type.Shape switch
        {
            Shape.Text => $"{writer}.WriteString({value});",
            Shape.Flag => $"{writer}.WriteBool({value});",
            Shape.Byte or Shape.Int32 or Shape.Int64 => $"{writer}.WriteInt64({value});",
            Shape.Enum => $"{writer}.WriteInt64((long){value});",
            Shape.Duration => $"{writer}.WriteInt64(global::Consul.Fast.Net.GoCompat.GoDuration.ToNanoseconds({value}));",
            Shape.UInt64 => $"{writer}.WriteUInt64({value});",
            Shape.Float => $"{writer}.WriteFloat64({value});",
            Shape.Single => $"{writer}.WriteFloat32({value});",
            Shape.Bytes => $"{writer}.WriteBytesOrNil({value});",
            Shape.Memory => $"{writer}.WriteBytes({value}.Span);",
            Shape.List when type.Item!.Shape == Shape.Text => $"MsgPackCollections.WriteStrings({writer}, {value});",
            Shape.Map when type.Item!.Shape == Shape.Text => $"MsgPackCollections.WriteStringMap({writer}, {value});",
            Shape.List => $"MsgPackCollections.WriteList({writer}, {value}, {ItemWriter(type.Item!)});",
            Shape.Map => $"MsgPackCollections.WriteMap({writer}, {value}, {ItemWriter(type.Item!)});",
            _ => $"{type.Codec}.Write({writer}, {value});",
        };
    }

    /// <summary>Returns an expression that reads a value.</summary>
    public static string Read(TypeModel type, string reader, bool recurs = false)
    {
        string read = type.Shape switch
        {
            Shape.Text => recurs ? $"{reader}.ReadRecurringString()" : $"{reader}.ReadString()",
            Shape.Flag => $"{reader}.ReadBool()",
            Shape.Byte => $"{reader}.ReadByte()",
            Shape.Int32 => $"{reader}.ReadInt32()",
            Shape.Int64 => $"{reader}.ReadInt64()",
            Shape.UInt64 => $"{reader}.ReadUInt64()",
            Shape.Enum => $"({type.PlainName}){reader}.ReadInt64()",
            Shape.Duration => $"global::Consul.Fast.Net.GoCompat.GoDuration.ToTimeSpan({reader}.ReadInt64())",
            Shape.Float => $"{reader}.ReadFloat64()",
            Shape.Single => $"(float){reader}.ReadFloat64()",
            Shape.Bytes => $"{reader}.ReadBytes()",
            Shape.Memory => $"{reader}.ReadKey().ToArray()",
            Shape.List when type.Item!.Shape == Shape.Text => $"MsgPackCollections.ReadStrings(ref {reader})",
            Shape.Map when type.Item!.Shape == Shape.Text => $"MsgPackCollections.ReadStringMap(ref {reader})",
            Shape.List => $"MsgPackCollections.ReadList<{type.Item!.Name}>(ref {reader}, {ItemReader(type.Item)})",
            Shape.Map => $"MsgPackCollections.ReadMap<{type.Item!.Name}>(ref {reader}, {ItemReader(type.Item)})",
            _ => $"{type.Codec}.Read(ref {reader})",
        };
        if (type.Shape is Shape.List or Shape.Map or Shape.Bytes) return type.IsNullable ? read : $"{read} ?? {type.Default}";
        return type.IsNullable ? $"{reader}.TryReadNil() ? null : {read}" : read;
    }

    /// <summary>Returns a condition that is true when the value is the default, or null if that cannot be tested.</summary>
    public static string? IsUnset(TypeModel type, string value) => type switch
    {
        { IsNullable: true } => $"{value} is null",
        { Shape: Shape.Text or Shape.Bytes or Shape.Memory } => $"{value}.Length == 0",
        { Shape: Shape.List or Shape.Map } => $"{value}.Count == 0",
        { Shape: Shape.Flag } => $"!{value}",
        { Shape: Shape.Duration } => $"{value} == default",
        { Shape: not Shape.Struct } => $"{value} == 0",
        { IsValueType: true } => $"{value} == {type.Default}",
        { HasZero: true } => $"ReferenceEquals({value}, {type.Default})",
        _ => null,
    };

    private static string ItemWriter(TypeModel item) => item switch
    {
        { Shape: Shape.Struct, IsNullable: false } or { Shape: Shape.Struct, IsValueType: false } => $"{item.Codec}.Write",
        { Shape: Shape.List, Item.Shape: Shape.Text } => "MsgPackCollections.WriteStrings",
        _ => $"static (w, item) => {{ {Write(item, "w", "item", "given")} }}",
    };

    private static string ItemReader(TypeModel item) => item switch
    {
        { Shape: Shape.Struct, IsNullable: false } => $"{item.Codec}.Read",
        { Shape: Shape.List, Item.Shape: Shape.Text, IsNullable: true } => "MsgPackCollections.ReadStrings",
        _ => $"static (ref MsgPackReader r) => {Read(item, "r")}",
    };
}
