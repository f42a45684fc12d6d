#!/usr/bin/env node
// The company's OpenID provider: oidc-provider with a login form. Its only argument is a JSON file with the settings.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { text } from 'node:stream/consumers';
import Provider from 'oidc-provider';

const { issuer, certFile, keyFile, client, users } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const signingKey = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });

// The package's own pages load a font from the internet, so this file replaces them.
const loginPage = `<!DOCTYPE html>
<title>Company login</title>
<form method="post">
  <label>User <input name="user"></label>
  <label>Password <input name="password" type="password"></label>
  <button>Sign in</button>
</form>`;

const provider = new Provider(issuer, {
  clients: [client],
  jwks: { keys: [signingKey] },
  cookies: { keys: [randomUUID()] },
  claims: { openid: ['sub'], groups: ['groups'] },
  features: { devInteractions: { enabled: false }, jwtUserinfo: { enabled: true } },
  findAccount: (_, user) => ({ accountId: user, claims: () => ({ sub: user, groups: users[user].groups }) }),
  renderError: (context, error) => { context.body = error; },
});

// Tests read these lines.
provider.use(async (context, next) => {
  await next();
  console.log(`request ${context.method} ${context.path} ${context.status}`);
});

// The company has approved its own applications, so a login also grants the scopes, without a consent page.
async function logIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const form = new URLSearchParams(await text(request));
  const accountId = form.get('user');
  if (!Object.hasOwn(users, accountId) || users[accountId].password !== form.get('password')) {
    response.writeHead(200, { 'Content-Type': 'text/html' }).end(loginPage);
    return;
  }

  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const serveProtocol = provider.callback();
const route = (request, response) => (request.url.startsWith('/interaction/') ? logIn : serveProtocol)(request, response);
createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, route)
  .listen(new URL(issuer).port, '127.0.0.1', () => console.log('listening'));
