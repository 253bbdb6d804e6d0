namespace Consul.Fast.Daemon.Config.Templates;

/// <summary>Thrown if a template cannot be parsed or evaluated.</summary>
internal sealed class TemplateException(string message) : Exception(message);
