using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Determines which fields of a part are inlined into a struct.</summary>
internal static class InlineReader
{
    private const FieldFlags Omissions = FieldFlags.OmitEmpty | FieldFlags.OmitEmptyInApi | FieldFlags.OmitEmptyInMsgPack;

    public static bool IsInline(IPropertySymbol property) => Attributes.Find(property, Attributes.Inline) is not null;

    /// <summary>Returns the inlined fields in declaration order, skipping names that the part does not have.</summary>
    public static IEnumerable<FieldModel> Read(IPropertySymbol part)
    {
        Dictionary<string, FieldModel> fields = GetFields(part);
        foreach ((string own, string key, AttributeData declared) in Names(part))
        {
            if (!fields.TryGetValue(own, out FieldModel? field)) continue;
            field = field with { Member = $"{part.Name}.{field.Member}", Key = key };
            if (Attributes.IsSet(declared, "Always")) field = Always(field);
            yield return Attributes.IsSet(declared, "IfSet") ? IfSet(field) : field;
        }
    }

    /// <summary>Returns the first listed name that is not a field of the part, or null.</summary>
    public static string? UnknownName(IPropertySymbol part) =>
        Names(part).Select(static name => name.Own).FirstOrDefault(own => !GetFields(part).ContainsKey(own));

    /// <summary>Returns the part's properties that are inlined.</summary>
    public static IEnumerable<IPropertySymbol> Shown(IPropertySymbol part)
    {
        var names = new HashSet<string>(Names(part).Select(static name => name.Own), StringComparer.Ordinal);
        return part.Type is INamedTypeSymbol type
            ? StructReader.Properties(type, out _).Where(property => names.Contains(StructReader.GetKey(property)))
            : [];
    }

    private static Dictionary<string, FieldModel> GetFields(IPropertySymbol part) => part.Type is INamedTypeSymbol type
        ? StructReader.Properties(type, out _).Where(static property => !IsInline(property)).SelectMany(StructReader.GetFields)
            .ToDictionary(static field => field.Key, StringComparer.Ordinal)
        : [];

    private static IEnumerable<(string Own, string Key, AttributeData Declared)> Names(IPropertySymbol part) =>
        from attribute in part.GetAttributes()
        where attribute.AttributeClass?.ToDisplayString() == Attributes.Inline
        from argument in attribute.ConstructorArguments[0].Values
        let names = ((string)argument.Value!).Split('=')
        select (names[0], names[names.Length - 1], attribute);

    private static FieldModel IfSet(FieldModel field)
    {
        FieldFlags flags = field.IsDuration ? FieldFlags.OmitEmpty | FieldFlags.DurationText : FieldFlags.OmitEmpty;
        return field with { Options = field.Options with { Flags = field.Options.Flags | flags } };
    }

    private static FieldModel Always(FieldModel field) => field with
    {
        Options = field.Options with { Flags = field.Options.Flags & ~Omissions },
        Standin = !field.Type.IsNullable ? "" : field.Type switch
        {
            { Shape: Shape.List } => "[]",
            { Shape: Shape.Map } => field.Type.PlainName + ".Empty",
            _ => field.Type.Standin,
        },
    };
}
