using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Reads the declarations of config entry kinds from this project or a referenced one.</summary>
internal static class KindReader
{
    /// <summary>Returns whether the type is the interface that stands for all kinds in a host's attribute.</summary>
    public static bool IsInterface(INamedTypeSymbol type) => TypeReader.FullName(type) == KindModel.Interface;

    /// <summary>Returns the records of all kinds, in the order of their constants in <c>ConfigEntryKinds</c>.</summary>
    public static IEnumerable<INamedTypeSymbol> FindAll(INamespaceSymbol space)
    {
        IEnumerable<ISymbol> members = space.GetTypeMembers(KindModel.ListClass).SelectMany(static type => type.GetMembers());
        object?[] constants = [.. members.OfType<IFieldSymbol>().Select(static field => field.ConstantValue)];
        return from type in space.GetTypeMembers()
               let kind = Attributes.FirstText(Attributes.Find(type, Attributes.ConfigEntry))
               where kind is not null
               orderby Array.IndexOf(constants, kind)
               select type;
    }

    public static KindModel Read(INamedTypeSymbol type)
    {
        AttributeData attribute = Attributes.Find(type, Attributes.ConfigEntry)!;
        IEnumerable<string> options = attribute.NamedArguments.Select(static option => $"{option.Key} = {option.Value.ToCSharpString()}");
        return new KindModel(Attributes.FirstText(attribute)!, type.Name, string.Join(", ", options), type.MemberNames.Contains("Kind"));
    }
}
