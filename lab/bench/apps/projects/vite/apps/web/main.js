import { RELEASE } from '@shop/shared';

const response = await fetch(`${import.meta.env.VITE_API_URL}/notes`);
document.body.textContent = `${RELEASE}: ${await response.text()}`;
