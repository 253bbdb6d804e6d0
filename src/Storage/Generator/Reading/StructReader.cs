using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Reads a struct declaration from this project or a referenced one.</summary>
internal static class StructReader
{
    public static StructModel Read(INamedTypeSymbol type)
    {
        IReadOnlyList<IPropertySymbol> properties = Properties(type, out int constructorProperties);
        IPropertySymbol[] parts = [.. properties.Where(InlineReader.IsInline)];
        AttributeData? declared = Attributes.Find(type, Attributes.Struct);
        return new StructModel(
            type.ContainingNamespace.ToDisplayString(), type.Name, TypeReader.GoName(type),
            type.DeclaredAccessibility == Accessibility.Public, type.IsValueType, constructorProperties,
            TypeReader.GetZero(type) is not null, Attributes.IsSet(declared, "Lenient"), Attributes.IsSet(declared, "IsReply"),
            new EquatableList<FieldModel>([.. properties.SelectMany(GetFields)]),
            new EquatableList<(string Member, string Type)>([.. parts.Select(static part => (part.Name, TypeReader.FullName(part.Type)))]),
            Attributes.Number(declared, "RaftIndex"), Attributes.Number(declared, "EnterpriseMeta"),
            type.AllInterfaces.Any(static implemented => implemented.ToDisplayString() == Attributes.Leveled));
    }

    /// <summary>Returns the field for a property, or the inlined fields if the property is an inlined part.</summary>
    public static IEnumerable<FieldModel> GetFields(IPropertySymbol property)
    {
        if (InlineReader.IsInline(property)) return InlineReader.Read(property);
        return TypeReader.Read(property.Type) is { } type
            ? [new FieldModel(property.Name, GetKey(property), type, Attributes.FieldOptions(Attributes.Find(property, Attributes.Field)))]
            : [];
    }

    /// <summary>Returns the nested structs that also have generated code.</summary>
    /// <param name="type">The struct.</param>
    /// <param name="without">Fields with any of these options are skipped.</param>
    public static IEnumerable<INamedTypeSymbol> Parts(INamedTypeSymbol type, FieldFlags without) =>
        from property in Properties(type, out _).SelectMany(static item => InlineReader.IsInline(item) ? InlineReader.Shown(item) : [item])
        where (Attributes.FieldOptions(Attributes.Find(property, Attributes.Field)).Flags & without) == 0
        let part = TypeReader.StructIn(property.Type)
        where part is not null && Attributes.Find(part, Attributes.Struct) is not null
        select part;

    public static string GetKey(IPropertySymbol property) =>
        Attributes.FirstText(Attributes.Find(property, Attributes.Field)) ?? property.Name;

    /// <summary>Returns the properties in order: constructor parameters first, then all other settable properties.</summary>
    /// <param name="type">The struct.</param>
    /// <param name="constructorFields">The number of constructor parameters; -1 if any parameter is not a property.</param>
    public static IReadOnlyList<IPropertySymbol> Properties(INamedTypeSymbol type, out int constructorFields)
    {
        IPropertySymbol[] settable = [.. Visible(type).Where(IsField)];
        constructorFields = 0;
        if (type.IsValueType && !type.IsRecord) return settable;
        IMethodSymbol[] constructors =
        [
            .. type.InstanceConstructors.Where(constructor => !IsCopy(constructor, type) && !IsImplicit(constructor)),
        ];
        if (constructors.Length == 0 || constructors.Any(static constructor => constructor.Parameters.Length == 0)) return settable;
        string[] arguments = [.. constructors[0].Parameters.Select(static parameter => parameter.Name)];
        constructorFields = arguments.All(name => settable.Any(property => property.Name == name)) ? arguments.Length : -1;
        return [.. settable.OrderBy(property => Array.IndexOf(arguments, property.Name) is >= 0 and var index ? index : arguments.Length)];
    }

    /// <summary>Returns the struct's properties, including inherited ones that it does not override or hide.</summary>
    private static IEnumerable<IPropertySymbol> Visible(INamedTypeSymbol type)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (INamedTypeSymbol? level = type; level is { SpecialType: SpecialType.None }; level = level.BaseType)
        {
            foreach (IPropertySymbol property in level.GetMembers().OfType<IPropertySymbol>().Where(item => seen.Add(item.Name)))
                yield return property;
        }
    }

    private static bool IsField(IPropertySymbol property) =>
        property is { IsStatic: false, IsIndexer: false, SetMethod.DeclaredAccessibility: Accessibility.Public }
        && !Attributes.IsSet(Attributes.Find(property, Attributes.Field), "Internal");

    private static bool IsCopy(IMethodSymbol constructor, INamedTypeSymbol type) =>
        constructor.Parameters.Length == 1 && SymbolEqualityComparer.Default.Equals(constructor.Parameters[0].Type, type);

    /// <summary>Returns whether this is the implicit parameterless constructor of a value type, which sets nothing.</summary>
    private static bool IsImplicit(IMethodSymbol constructor) =>
        constructor is { IsImplicitlyDeclared: true, Parameters.Length: 0, ContainingType.IsValueType: true };
}
