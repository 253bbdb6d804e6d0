using Consul.Fast.Storage.Generator.Model;
using Consul.Fast.Storage.Generator.Reading;
using Consul.Fast.Storage.Generator.Writing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Storage.Generator;

/// <summary>
/// Source generator for Consul's structs. For each declared struct, generates a msgpack codec and, if its fields are numbered, a protobuf
/// codec. For each class that requests it with an attribute, generates comparisons, JSON readers and writers, config file readers or filter
/// selectors. For config entries, also generates the code that selects a kind.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class RecordGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<Declared> declared = context.SyntaxProvider.ForAttributeWithMetadataName(
            Attributes.Struct, static (_, _) => true, static (found, _) => Read((INamedTypeSymbol)found.TargetSymbol));
        context.RegisterSourceOutput(declared.SelectMany(static (item, _) => item.Findings), static (output, finding) =>
            output.ReportDiagnostic(finding.ToDiagnostic()));
        context.RegisterSourceOutput(declared.Where(static item => item.Model is not null), static (output, item) =>
            output.AddSource($"{item.Model!.Namespace}.{item.Model.Name}Codec.g.cs", CodecCode.Generate(item.Model)));
        context.RegisterSourceOutput(declared.Where(static item => item.Model is { IsNumbered: true }), static (output, item) =>
            output.AddSource($"{item.Model!.Namespace}.{item.Model.Name}Protobuf.g.cs", ProtobufCode.Generate(item.Model)));
        IncrementalValuesProvider<EquatableList<KindModel>> kinds = context.SyntaxProvider.CreateSyntaxProvider(
            static (node, _) => node is ClassDeclarationSyntax { Identifier.Text: KindModel.ListClass },
            static (found, cancellation) => ReadKinds(found.SemanticModel.GetDeclaredSymbol(found.Node, cancellation)!));
        context.RegisterSourceOutput(kinds, static (output, all) =>
            output.AddSource($"{KindModel.Namespace}.{KindModel.ListClass}.g.cs", KindCode.Generate(all)));
        var comparisons = HostReader.ByParameter("Same", 0, FieldFlags.NotCompared, keepsOwn: true);
        var writers = HostReader.ByParameter("Write", 1, FieldFlags.NotInJson | FieldFlags.InputOnly, keepsOwn: false);
        Host(context, Attributes.Comparisons, comparisons, ComparisonCode.Generate);
        Host(context, Attributes.JsonWriters, writers, JsonWriterCode.Generate);
        Host(context, Attributes.JsonReaders, HostReader.ByName(FieldFlags.NotInJson, keepsOwn: true), JsonReaderCode.Generate);
        HostReader blocks = HostReader.ByName(FieldFlags.NotInFiles | FieldFlags.NotInJson, keepsOwn: true);
        Host(context, Attributes.BlockReaders, blocks, BlockReaderCode.Generate);
        Host(context, Attributes.EntryReaders, HostReader.ByName(FieldFlags.NotInJson, keepsOwn: true), EntryReaderCode.Generate);
        Host(context, Attributes.DebugGroups, HostReader.ByName(FieldFlags.InputOnly, keepsOwn: true), DebugGroupCode.Generate);
        Host(context, Attributes.Selectors, HostReader.ByName(FieldFlags.NotInFilter, keepsOwn: false), SelectorCode.Generate);
    }

    /// <summary>Adds the output of <paramref name="write"/> to each class marked with the attribute.</summary>
    private static void Host(
        IncrementalGeneratorInitializationContext context, string attribute, HostReader reader, Func<HostModel, string> write)
    {
        string kind = attribute.Substring(attribute.LastIndexOf('.') + 1).Replace("Attribute", "");
        IncrementalValuesProvider<HostModel> hosts = context.SyntaxProvider.ForAttributeWithMetadataName(
            attribute, static (_, _) => true, (found, _) => reader.Read(found));
        context.RegisterSourceOutput(hosts, (output, host) =>
        {
            foreach (Finding finding in host.Findings) output.ReportDiagnostic(finding.ToDiagnostic());
            output.AddSource($"{host.Namespace}.{host.Name}.{kind}.g.cs", write(host));
        });
    }

    private static Declared Read(INamedTypeSymbol type)
    {
        EquatableList<Finding> findings = StructCheck.Check(type);
        return new Declared(findings.Count > 0 || HasOwnCodec(type) ? null : StructReader.Read(type), findings);
    }

    private static EquatableList<KindModel> ReadKinds(ISymbol listClass) =>
        new([.. KindReader.FindAll(listClass.ContainingNamespace).Select(KindReader.Read)]);

    /// <summary>Returns whether the type has a handwritten codec, which takes precedence over a generated one.</summary>
    private static bool HasOwnCodec(INamedTypeSymbol type) => type.ContainingNamespace.GetTypeMembers(type.Name + "Codec").Length > 0;

    private sealed record Declared(StructModel? Model, EquatableList<Finding> Findings);
}
