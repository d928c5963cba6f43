// Load this before any schema. A command uses most of them once, so compiling them costs more time than it saves.
import * as z from 'zod';

z.config({ jitless: true });
