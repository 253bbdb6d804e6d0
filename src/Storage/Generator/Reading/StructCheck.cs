using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Validates a struct declaration, so that errors are reported at the declaration rather than in generated code.</summary>
internal static class StructCheck
{
    public static EquatableList<Finding> Check(INamedTypeSymbol type)
    {
        if (type.ContainingType is not null || type.IsGenericType)
            return new EquatableList<Finding>([Finding.Create(Rules.Placement, type, type.Name)]);
        var findings = new List<Finding>();
        IReadOnlyList<IPropertySymbol> properties = StructReader.Properties(type, out int constructorFields);
        if (constructorFields < 0) findings.Add(Finding.Create(Rules.NotSettable, type, type.Name));
        var keys = new HashSet<string>(StringComparer.Ordinal);
        var numbers = new HashSet<int>();
        foreach (IPropertySymbol property in properties)
        {
            int number = Attributes.Number(Attributes.Find(property, Attributes.Field), "Number");
            if (number > 0 && !numbers.Add(number))
                findings.Add(Finding.Create(Rules.SameNumber, property, type.Name, property.Name, $"{number}"));
            if (InlineReader.IsInline(property))
            {
                if (InlineReader.UnknownName(property) is { } unknown)
                    findings.Add(Finding.Create(Rules.NoPart, property, type.Name, property.Name, unknown));
            }
            else if (FindError(property.Type) is { } error)
            {
                findings.Add(Finding.Create(error.Rule, property, type.Name, property.Name, error.Type));
            }

            foreach (FieldModel field in StructReader.GetFields(property).Where(IsLeveledAndNeverEmpty))
                findings.Add(Finding.Create(Rules.NeverEmpty, property, type.Name, property.Name, field.Type.SimpleName));
            foreach (FieldModel field in StructReader.GetFields(property).Where(field => !keys.Add(field.Key)))
                findings.Add(Finding.Create(Rules.SameName, property, type.Name, property.Name, field.Key));
        }

        return new EquatableList<Finding>(findings);
    }

    private static (DiagnosticDescriptor Rule, string Type)? FindError(ITypeSymbol type)
    {
        if (TypeReader.Read(type) is not { } model) return (Rules.FieldType, type.ToDisplayString());
        if (TypeReader.StructIn(type) is not { } part) return null;
        if (!HasCodec(part)) return (Rules.NoCodec, part.Name);
        bool needsDefault = model is { Shape: Shape.Struct, IsNullable: false, HasZero: false };
        return needsDefault && !HasPlainDefault(part) ? (Rules.NoDefault, part.Name) : null;
    }

    private static bool IsLeveledAndNeverEmpty(FieldModel field) =>
        field is { Options.Level: > 0, Type: { Shape: Shape.Struct, IsNullable: false, IsValueType: false, HasZero: false } };

    private static bool HasCodec(INamedTypeSymbol type) =>
        Attributes.Find(type, Attributes.Struct) is not null
        || type.ContainingNamespace.GetTypeMembers(type.Name + "Codec").Length > 0;

    /// <summary>
    /// Returns whether <c>new()</c>, or <c>default</c> for value types, yields a value whose non-nullable members are not null.
    /// </summary>
    private static bool HasPlainDefault(INamedTypeSymbol type) => type.IsValueType
        ? type.GetMembers().OfType<IFieldSymbol>().All(static field => field.IsStatic || field.Type.IsValueType)
        : type.InstanceConstructors.Any(static made => made is { Parameters.Length: 0, DeclaredAccessibility: Accessibility.Public })
            && !type.GetMembers().OfType<IPropertySymbol>().Any(static property => property.IsRequired);
}
