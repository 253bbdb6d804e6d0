using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A template for templated policies.</summary>
[ConsulStruct]
public sealed record TemplateDescription
{
    private const string NameSchema = """{"type":"object","properties":{"name":{"type":"string","minLength":1}},"required":["name"]}""";

    public string TemplateName { get; init; } = "";

    /// <summary>The JSON schema of the variables; empty if the template has none.</summary>
    public string Schema { get; init; } = "";

    /// <summary>The rules, with a placeholder for each variable.</summary>
    public string Template { get; init; } = "";

    public string Description { get; init; } = "";

    public static TemplateDescription Create(AclTemplate template) => new()
    {
        TemplateName = template.Name,
        Schema = template.HasVariable ? NameSchema : "",
        Template = template.Rules,
        Description = template.Description,
    };
}
