// Serves a greeting from the service greeter, and provides that service with the setting Audience.
using Consul.Fast.Extensions;

WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(args);
builder.Configuration.AddConsulKv("config/web/");
builder.Services.AddConsulRegistration("web");
builder.Services.AddConsulServiceDiscovery();
builder.Services.AddHttpClient().ConfigureHttpClientDefaults(http => http.AddServiceDiscovery());

WebApplication app = builder.Build();
app.MapGet("/", (HttpClient http) => http.GetStringAsync("http://greeter/greeting"));
app.MapGet("/audience", (IConfiguration settings) => settings["Audience"] ?? "world");
app.Run();
