namespace Consul.Fast.Storage.Records;

/// <summary>Grants the rules of an <see cref="AclTemplate"/>, in the listed datacenters or, if none are listed, in all.</summary>
[ConsulStruct("ACLTemplatedPolicy")]
public sealed record AclTemplatedPolicy
{
    /// <summary>The name of the feature in state level errors.</summary>
    public const string Feature = "templated policies";

    /// <summary>Informational: templates are looked up by name.</summary>
    [Field("TemplateID", OmitEmpty = true)]
    public string TemplateId { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string TemplateName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public AclTemplateVariables? TemplateVariables { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Datacenters { get; init; }

    /// <summary>The value of the template's only variable; empty if it is not set.</summary>
    public string Variable => TemplateVariables?.Name ?? "";

    public static AclTemplatedPolicy Create(string template, string variable) => new()
    {
        TemplateName = template,
        TemplateVariables = variable.Length == 0 ? null : new AclTemplateVariables { Name = variable },
    };
}

/// <summary>The values of a template's variables.</summary>
[ConsulStruct("ACLTemplatedPolicyVariables")]
public sealed record AclTemplateVariables
{
    [Field(OmitEmpty = true, LowercaseInNewerJson = true)]
    public string Name { get; init; } = "";
}
