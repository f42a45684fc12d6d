#!/usr/bin/env node
// An application with Express's default routing. Its only argument is the port. Handlers that need a guard respond with 202.
import express from 'express';

const guarded = (_, response) => response.status(202).end();
const app = express();
app.use('/admin', express.Router().get('/', guarded).get('/users', guarded));
app.get(['/report', '/files/', '/api/:version/userList', '/caf%C3%A9'], guarded);
app.get('/about', (_, response) => response.end());
app.listen(Number(process.argv[2]), '127.0.0.1', error => console.log(error ?? 'listening'));
