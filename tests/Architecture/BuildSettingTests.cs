using System.Xml.Linq;

namespace Consul.Fast.Architecture.Tests;

/// <summary>The settings that the native binary and the strictness of the build depend on.</summary>
public sealed class BuildSettingTests
{
    [Theory]
    [InlineData("nativeaot.props", "PublishAot", "true")]
    [InlineData("nativeaot.props", "OptimizationPreference", "Speed")]
    [InlineData("nativeaot.props", "ServerGarbageCollection", "false")]
    [InlineData("nativeaot.props", "InvariantGlobalization", "true")]
    [InlineData("nativeaot.props", "StackTraceSupport", "true")]
    [InlineData("nativeaot.props", "JsonSerializerIsReflectionEnabledByDefault", "false")]
    [InlineData("nativeaot.props", "IlcTreatWarningsAsErrors", "true")]
    [InlineData("nativeaot.props", "TrimmerSingleWarn", "false")]
    [InlineData("src/Directory.Build.props", "IsAotCompatible", "true")]
    [InlineData("Directory.Build.props", "Nullable", "enable")]
    [InlineData("Directory.Build.props", "TreatWarningsAsErrors", "true")]
    [InlineData("Directory.Build.props", "EnforceCodeStyleInBuild", "true")]
    public void A_build_setting_has_the_required_value(string path, string property, string value) =>
        Assert.Equal([value], XDocument.Parse(Repository.Read(path)).Descendants(property).Select(element => element.Value));

    [Fact]
    public void No_project_turns_a_setting_off()
    {
        string[] fixedSettings = ["IsAotCompatible", "Nullable", "TreatWarningsAsErrors", "PublishAot", "TrimmerSingleWarn"];
        Offences.None(
            from path in Repository.Files("*.csproj")
            where !path.StartsWith("examples/", StringComparison.Ordinal)
            from element in XDocument.Parse(Repository.Read(path)).Descendants()
            where fixedSettings.Contains(element.Name.LocalName)
            select $"{path}: sets {element.Name.LocalName}");
    }

    /// <summary>Linker arguments can reach the runtime's private symbols, which any SDK patch may change.</summary>
    [Fact]
    public void Linker_gets_only_OpenSSL_and_aliases_of_its_public_functions()
    {
        string[] allowed =
        [
            "$(OpenSslLibraries)",
            "@(LinkedOpenSslFunction->'-Wl,--defsym=linked_%(Identity)=%(Identity)')",
            "@(LinkedOpenSslFunction->'-Wl,--defsym=linked_%(Identity)=main')",
        ];
        Offences.None(
            from path in Repository.Files("*.csproj").Concat(Repository.Files("*.props"))
            from argument in XDocument.Parse(Repository.Read(path)).Descendants("LinkerArg")
            where !allowed.Contains(argument.Attribute("Include")?.Value)
            select path);
    }

    [Fact]
    public void The_daemon_is_published_with_the_native_settings() =>
        Assert.Contains("nativeaot.props", Repository.Read("src/Daemon/Consul.Fast.Daemon.csproj"), StringComparison.Ordinal);

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        string solution = Repository.Read("Consul.Fast.sln").Replace('\\', '/');
        // The examples use the packages, as a user's project does.
        Offences.None(Repository.Files("*.csproj").Where(path =>
            !path.StartsWith("examples/", StringComparison.Ordinal) && !solution.Contains(path, StringComparison.Ordinal)));
    }

    [Fact]
    public void Every_source_project_has_tests()
    {
        string[] tests = [.. Repository.Files("*.csproj").Where(path => path.StartsWith("tests/", StringComparison.Ordinal))];
        Offences.None(
            from path in Repository.Files("*.csproj")
            where path.StartsWith("src/", StringComparison.Ordinal)
            let project = path.Split('/')[1]
            where !tests.Any(test => test.StartsWith($"tests/{project}.Tests/", StringComparison.Ordinal))
            select $"{path}: no tests/{project}.Tests");
    }
}
