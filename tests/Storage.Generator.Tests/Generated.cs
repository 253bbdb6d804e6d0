using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Consul.Fast.Storage.Generator.Tests;

/// <summary>The generator's output for a set of declarations, compiled against the project that uses the generator.</summary>
internal sealed class Generated
{
    private const string Usings = """
        using System.Collections.Generic;
        using Consul.Fast.Storage.Records;
        namespace Sample;

        """;

    private static readonly CSharpParseOptions s_language = new(LanguageVersion.Preview);

    private static readonly MetadataReference[] s_references =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    private readonly GeneratorDriverRunResult _result;

    private Generated(GeneratorDriverRunResult result, Compilation output)
    {
        _result = result;
        Errors = [.. output.GetDiagnostics().Where(static d => d.Severity >= DiagnosticSeverity.Warning).Select(static d => d.ToString())];
    }

    /// <summary>Compiler errors and warnings for the declarations and the generated code.</summary>
    public IReadOnlyList<string> Errors { get; }

    /// <summary>The generator's diagnostics for the declarations.</summary>
    public IReadOnlyList<string> Findings =>
        [.. _result.Diagnostics.Select(static f => $"{f.Id} {f.Location.GetLineSpan().StartLinePosition.Line}: {f.GetMessage()}")];

    public IReadOnlyList<string> Files => [.. _result.GeneratedTrees.Select(static tree => Path.GetFileName(tree.FilePath))];

    /// <param name="declarations">Source code to place in the Sample namespace.</param>
    public static Generated From(string declarations) => FromFile(Usings + declarations);

    public static Generated FromFile(string file)
    {
        CSharpCompilation compilation = Compile(file);
        GeneratorDriver driver = Driver().RunGeneratorsAndUpdateCompilation(compilation, out Compilation output, out _);
        return new Generated(driver.GetRunResult(), output);
    }

    /// <summary>
    /// Returns the number of outputs regenerated when <paramref name="declarations"/> is changed to <paramref name="next"/>.
    /// </summary>
    public static int Remade(string declarations, string next)
    {
        CSharpCompilation compilation = Compile(Usings + declarations);
        GeneratorDriver driver = Driver().RunGenerators(compilation);
        compilation = compilation.ReplaceSyntaxTree(compilation.SyntaxTrees.Single(), Parse(Usings + next));
        return driver.RunGenerators(compilation).GetRunResult().Results.Single().TrackedOutputSteps
            .SelectMany(static step => step.Value)
            .SelectMany(static step => step.Outputs)
            .Count(static output => output.Reason is IncrementalStepRunReason.Modified or IncrementalStepRunReason.New);
    }

    /// <summary>The contents of the named generated file.</summary>
    public string this[string file] =>
        _result.GeneratedTrees.Single(tree => Path.GetFileName(tree.FilePath) == file).ToString().ReplaceLineEndings("\n");

    private static CSharpCompilation Compile(string file) => CSharpCompilation.Create(
        "Sample", [Parse(file)], s_references,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));

    private static SyntaxTree Parse(string file) => CSharpSyntaxTree.ParseText(file, s_language, "Sample.cs");

    private static CSharpGeneratorDriver Driver() => CSharpGeneratorDriver.Create(
        [new RecordGenerator().AsSourceGenerator()], parseOptions: s_language,
        driverOptions: new GeneratorDriverOptions(IncrementalGeneratorOutputKind.None, trackIncrementalGeneratorSteps: true));
}
