using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Determines how a field's type is encoded and decoded.</summary>
internal static class TypeReader
{
    private static readonly SymbolDisplayFormat s_nameFormat = SymbolDisplayFormat.FullyQualifiedFormat
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    /// <returns>Null if the type is not supported for fields.</returns>
    public static TypeModel? Read(ITypeSymbol type)
    {
        bool isNullable = type.NullableAnnotation == NullableAnnotation.Annotated;
        string name = type.ToDisplayString(s_nameFormat);
        if (type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } value) type = value.TypeArguments[0];
        if (Scalar(type) is { } shape)
        {
            if (shape == Shape.Text && isNullable) return null;
            string missing = isNullable ? "null" : shape switch { Shape.Text => "\"\"", Shape.Bytes => "[]", _ => "default" };
            return Plain(shape, name, isNullable, missing) with { IsValueType = type.IsValueType };
        }

        if (type is not INamedTypeSymbol named) return null;
        if (named.IsGenericType) return Collection(named, name, isNullable);
        if (type.TypeKind is not (TypeKind.Class or TypeKind.Struct) || type.SpecialType != SpecialType.None) return null;
        string? none = GetZero(type);
        string unset = isNullable ? "null" : none ?? (type.IsValueType ? "default" : "new()");
        return new TypeModel(
            Shape.Struct, name, isNullable, type.IsValueType, unset, none is not null, Attributes.Find(type, Attributes.Struct) is not null,
            type.GetMembers("Count").Any(static member => member is IPropertySymbol), GetStatic(type, "Default") ?? none ?? "",
            GoName(type),
            Item: null);
    }

    /// <summary>Returns the struct a type refers to: the type itself, or the element type of its lists and maps.</summary>
    public static INamedTypeSymbol? StructIn(ITypeSymbol type)
    {
        while (type is INamedTypeSymbol { IsGenericType: true } generic) type = generic.TypeArguments[0];
        return Scalar(type) is null ? type as INamedTypeSymbol : null;
    }

    /// <summary>Returns the fully qualified name, without a nullable annotation.</summary>
    public static string FullName(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static string GoName(ITypeSymbol type) => Attributes.FirstText(Attributes.Find(type, Attributes.Struct)) ?? type.Name;

    /// <summary>Returns the expression for the type's shared zero value, or null if it has none.</summary>
    public static string? GetZero(ITypeSymbol type) => GetStatic(type, "None");

    private static string? GetStatic(ITypeSymbol type, string name) =>
        type.GetMembers(name).Any(member =>
            member is IFieldSymbol { IsStatic: true } field && SymbolEqualityComparer.Default.Equals(field.Type, type))
            ? $"{FullName(type)}.{name}" : null;

    private static TypeModel? Collection(INamedTypeSymbol type, string name, bool isNullable)
    {
        Shape? shape = type.Name switch { "IReadOnlyList" => Shape.List, "SortedMap" => Shape.Map, _ => null };
        if (shape is null || Read(type.TypeArguments[0]) is not { } item) return null;
        string missing = isNullable ? "null" : shape == Shape.List ? "[]" : name + ".Empty";
        return Plain(shape.Value, name, isNullable, missing) with { IsCounted = true, Item = item };
    }

    private static TypeModel Plain(Shape shape, string name, bool isNullable, string unset) => new(
        shape, name, isNullable, IsValueType: false, unset, HasZero: false, IsMarked: false, IsCounted: false, Standin: "", GoName: "",
        Item: null);

    private static Shape? Scalar(ITypeSymbol type) => type.SpecialType switch
    {
        SpecialType.System_String => Shape.Text,
        SpecialType.System_Boolean => Shape.Flag,
        SpecialType.System_Byte => Shape.Byte,
        SpecialType.System_Int32 => Shape.Int32,
        SpecialType.System_Int64 => Shape.Int64,
        SpecialType.System_UInt64 => Shape.UInt64,
        SpecialType.System_Double => Shape.Float,
        SpecialType.System_Single => Shape.Single,
        _ when type.TypeKind == TypeKind.Enum => Shape.Enum,
        _ when type is IArrayTypeSymbol { Rank: 1, ElementType.SpecialType: SpecialType.System_Byte } => Shape.Bytes,
        _ => FullName(type) switch
        {
            "global::System.TimeSpan" => Shape.Duration,
            "global::System.ReadOnlyMemory<byte>" => Shape.Memory,
            _ => null,
        },
    };
}
