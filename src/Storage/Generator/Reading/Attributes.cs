using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>The marker attributes, identified by name because the generator cannot reference the project it runs on.</summary>
internal static class Attributes
{
    public const string Struct = Space + "ConsulStructAttribute";
    public const string Field = Space + "FieldAttribute";
    public const string Inline = Space + "InlineAttribute";
    public const string Leveled = Space + "ILeveled";
    public const string Comparisons = Space + "ComparisonsAttribute";
    public const string ConfigEntry = KindModel.Namespace + ".ConfigEntryAttribute";
    public const string JsonWriters = "Consul.Fast.Daemon.Json.JsonWritersAttribute";
    public const string JsonReaders = "Consul.Fast.Daemon.Json.JsonReadersAttribute";
    public const string BlockReaders = "Consul.Fast.Daemon.Config.Definitions.BlockReadersAttribute";
    public const string EntryReaders = "Consul.Fast.Daemon.Config.Entries.EntryReadersAttribute";
    public const string DebugGroups = "Consul.Fast.Daemon.Http.Endpoints.DebugGroupsAttribute";
    public const string Selectors = "Consul.Fast.Daemon.Filter.SelectorsAttribute";
    private const string Space = "Consul.Fast.Storage.Records.";

    public static AttributeData? Find(ISymbol symbol, string name) =>
        symbol.GetAttributes().FirstOrDefault(attribute => attribute.AttributeClass?.ToDisplayString() == name);

    /// <summary>Returns the attribute's first constructor argument as a string, or null.</summary>
    public static string? FirstText(AttributeData? attribute) => attribute?.ConstructorArguments.FirstOrDefault().Value as string;

    /// <summary>Returns the types passed to the attribute's constructor.</summary>
    public static IEnumerable<INamedTypeSymbol> Types(AttributeData attribute) =>
        attribute.ConstructorArguments[0].Values.Select(static value => value.Value).OfType<INamedTypeSymbol>();

    public static FieldOptions FieldOptions(AttributeData? attribute)
    {
        FieldFlags flags = FieldFlags.None;
        foreach (string name in Switches(attribute)) flags |= (FieldFlags)Enum.Parse(typeof(FieldFlags), name);
        TypedConstant aliases = Named(attribute, "Aliases");
        string[] names = aliases.Kind == TypedConstantKind.Array ? [.. aliases.Values.Select(static value => (string)value.Value!)] : [];
        return new FieldOptions(
            flags, Named(attribute, "GoType").Value as string ?? "", new EquatableList<string>(names), Number(attribute, "Number"),
            Named(attribute, "FileKey").Value as string ?? "", Number(attribute, "Level"),
            Named(attribute, "Feature").Value as string ?? "", Number(attribute, "Default"));
    }

    /// <summary>Returns the names of the options set to true.</summary>
    public static IEnumerable<string> Switches(AttributeData? attribute) =>
        from option in attribute?.NamedArguments ?? []
        where option.Value is { Kind: TypedConstantKind.Primitive, Value: true }
        select option.Key;

    public static bool IsSet(AttributeData? attribute, string option) => Switches(attribute).Contains(option);

    public static int Number(AttributeData? attribute, string option) => Named(attribute, option).Value as int? ?? 0;

    private static TypedConstant Named(AttributeData? attribute, string option) =>
        attribute?.NamedArguments.FirstOrDefault(pair => pair.Key == option).Value ?? default;
}
