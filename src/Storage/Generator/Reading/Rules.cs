using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Diagnostics for invalid declarations. All are errors, and no code is generated for the struct.</summary>
internal static class Rules
{
    public static readonly DiagnosticDescriptor Placement = Rule(
        "CONSUL001", "A structure cannot be declared here", "{0} must be a type of its own, neither inside another nor generic");

    public static readonly DiagnosticDescriptor FieldType = Rule(
        "CONSUL002", "The type of a field is none that can be written",
        "{0}.{1} is {2}; fields are string, bool, byte, int, long, ulong, double, float, enums, TimeSpan, byte[], "
        + "ReadOnlyMemory<byte>, structures, or an IReadOnlyList or SortedMap of these");

    public static readonly DiagnosticDescriptor NoCodec = Rule(
        "CONSUL003", "A part has no codec", "{0}.{1} is {2}, which is not marked [ConsulStruct] and has no class {2}Codec beside it");

    public static readonly DiagnosticDescriptor NoDefault = Rule(
        "CONSUL004", "A part has no value for when it is not given",
        "{0}.{1} must be nullable, or {2} must have a static field None with nothing set");

    public static readonly DiagnosticDescriptor SameName = Rule(
        "CONSUL005", "Two fields have the same name", "{0}.{1} is called {2} like another field; give it a name with [Field(\"…\")]");

    public static readonly DiagnosticDescriptor NotSettable = Rule(
        "CONSUL006", "A structure cannot be made from its fields",
        "{0} needs a constructor without parameters, or one whose parameters are its first properties");

    public static readonly DiagnosticDescriptor NoStruct = Rule(
        "CONSUL007", "A class asks for code of a type that is no structure", "{0} names {1}, which is not marked [ConsulStruct]");

    public static readonly DiagnosticDescriptor NoPart = Rule(
        "CONSUL008", "A part has no such field", "{0}.{1} has no field {2} that could stand among those of {0}");

    public static readonly DiagnosticDescriptor SameNumber = Rule(
        "CONSUL009", "Two fields have the same number", "{0}.{1} has the number {2} like another field");

    public static readonly DiagnosticDescriptor NeverEmpty = Rule(
        "CONSUL010", "A field with a state level is never empty",
        "{0}.{1} has a level, so it must be nullable, or {2} must have a static field None with nothing set");

    private static DiagnosticDescriptor Rule(string id, string title, string message) =>
        new(id, title, message, "Consul.Fast", DiagnosticSeverity.Error, isEnabledByDefault: true);
}
